#include <set>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway::grpc {

namespace {

/// Some SDKs share one connection among all clients of a process.
constexpr std::size_t member_bytes_max = std::size_t{4} * 1024 * 1024;
constexpr std::size_t member_overhead_bytes = 1'024;
constexpr std::size_t topic_overhead_bytes = 512;
/// The SDKs send a heartbeat every 10 s.
constexpr std::chrono::seconds member_silence_max{120};
constexpr std::chrono::seconds own_call_limit{4};
static_assert(own_call_limit < upkeep_interval); // renewals do not pile up

bool is_producer(const member_key& key) { return key.second.value.empty(); }

std::size_t bytes_of(const std::map<topic_name, subscription>& topics) {
  auto result = member_overhead_bytes;
  for (const auto& one : topics)
    result += topic_overhead_bytes + one.second.expression.size();
  return result;
}

/// Creates the member, or replaces its topics.
caf::error enter_member(pointer self, const call& to, const member_key& key,
                        std::map<topic_name, subscription> topics) {
  auto bytes = bytes_of(topics);
  for (const auto& [other, known] : self->state.members)
    if (other != key) bytes += bytes_of(known.topics);
  if (bytes > member_bytes_max)
    return make_error(errc::system_busy, "this connection has too many clients and subscriptions");
  auto& mine = self->state.members[key];
  mine.topics = std::move(topics);
  mine.from = to.from;
  mine.heard = self->clock().now();
  return {};
}

std::vector<member_key> roles_of(pointer self, const client_id& client) {
  std::vector<member_key> result;
  const auto& all = self->state.members;
  for (auto i = all.lower_bound({client, {}}); i != all.end() && i->first.first == client; ++i)
    result.push_back(i->first);
  return result;
}

// -- at the brokers -------------------------------------------------------------------------------

void join_at(pointer self, const member_key& key, const relay_attempt& attempt,
             const on_error& done) {
  const auto* mine = find_member(self, key);
  const auto joined = [=] {
    if (attempt.succeed()) done({});
  };
  if (mine == nullptr) return joined();
  if (is_producer(key))
    return attempt.join({producer_group_of(attempt.queue().topic), key.first,
                         self->state.transport.is_open(mine->telemetry)},
                        on_reply<std::int32_t>{[=](std::int32_t body_bytes_max) {
                          if (auto* known = find_member(self, key))
                            known->body_bytes_max = body_bytes_max;
                          joined();
                        }});
  join_consumer_group request;
  request.group = key.second;
  request.client = key.first;
  request.sharing.strategy = popping_strategy;
  for (const auto& one : mine->topics)
    request.subscriptions.push_back(one.second);
  attempt.join(request, [=](const group_settings& settings) {
    if (auto* known = find_member(self, key)) known->group = settings;
    joined();
  });
}

void leave_at(const member_key& key, const relay_attempt& attempt, const on_error& done) {
  const auto left = [=](const group_left&) {
    if (attempt.succeed()) done({});
  };
  if (is_producer(key))
    attempt.port().request(
      attempt.who(), leave_producer_group{producer_group_of(attempt.queue().topic), key.first},
      left, attempt);
  else
    attempt.port().request(attempt.who(), leave_consumer_group{key.second, key.first}, left,
                           attempt);
}

using broker_step = std::function<void(const relay_attempt&, const on_error& done)>;

/// Runs `step` at each broker of the topics, for a producer once for each topic. A broker that is
/// down must not hold up the client, so `done` is called at the first success; without one it gets
/// the first error.
void at_all_brokers(pointer self, const call& to, const member_key& key,
                    const std::vector<topic_name>& topics, const broker_step& step,
                    const on_error& done) {
  const auto is_done = std::make_shared<bool>(false);
  const auto finish_once = [=](const caf::error& why) {
    if (!std::exchange(*is_done, true)) done(why);
  };
  const auto visited = std::make_shared<std::set<broker_name>>();
  const countdown open_topics{topics.size(), finish_once};
  const auto visit = [=](const topic_route& route) {
    const countdown open{route.brokers.size(), open_topics};
    const auto ended = [=](const caf::error& why) {
      if (!why) finish_once({});
      open.finish(why);
    };
    for (const auto& broker : route.brokers) {
      if (!is_producer(key) && !visited->insert(broker.broker).second) {
        open.finish();
        continue;
      }
      auto wanted =
        request_for(self, to, route.topic,
                    is_producer(key) ? replica_use::master : replica_use::reader, broker.broker);
      wanted.run = [=](const relay_attempt& attempt) { step(attempt, ended); };
      wanted.failed = ended;
      self->state.relay->submit(std::move(wanted));
    }
  };
  for (const auto& topic : topics)
    self->state.relay->find_route(topic, visit, open_topics);
}

std::vector<topic_name> topics_of(const member& who) {
  std::vector<topic_name> result;
  for (const auto& one : who.topics)
    result.push_back(one.first);
  return result;
}

void join(pointer self, const call& to, const member_key& key,
          const std::vector<topic_name>& topics, const on_error& done) {
  const auto step = [=](const relay_attempt& attempt, const on_error& ended) {
    join_at(self, key, attempt, ended);
  };
  at_all_brokers(self, to, key, topics, step, done);
}

void leave(pointer self, const call& to, const member_key& key, const on_error& done) {
  const auto gone = self->state.members.extract(key);
  if (gone.empty()) return done({});
  release_messages(self, key, gone.mapped());
  const auto step = [=](const relay_attempt& attempt, const on_error& ended) {
    leave_at(key, attempt, ended);
  };
  at_all_brokers(self, to, key, topics_of(gone.mapped()), step, done);
}

// -- settings -------------------------------------------------------------------------------------

/// The SDKs hide the reason deep in their own logs.
void refuse_settings(pointer self, const call& to, const verdict& why) {
  const auto status = why.code == pb::UNAUTHORIZED        ? call_status::permission_denied
                      : why.code == pb::NOT_IMPLEMENTED   ? call_status::unimplemented
                      : why.code >= pb::TOO_MANY_REQUESTS ? call_status::unavailable
                                                          : call_status::invalid_argument;
  if (status != call_status::permission_denied && self->state.transport.is_open(to.stream))
    log::warn("client-not-joined", "the settings of gRPC client ", to.client,
              " are refused: ", why.reason);
  finish(self, to.stream, status, why.reason);
}

void answer_settings(pointer self, const call& to, const member_key& key, pb::Settings settings) {
  const auto* mine = find_member(self, key);
  if (mine == nullptr) return;
  if (is_producer(key))
    complete_for_producer(settings, mine->body_bytes_max);
  else
    complete_for_consumer(settings, mine->group.value_or(group_settings{}));
  pb::TelemetryCommand answer;
  write(*answer.mutable_status(), {});
  *answer.mutable_settings() = std::move(settings);
  write_to(self, to.stream, answer);
}

} // namespace

member* find_member(pointer self, const member_key& key) {
  const auto found = self->state.members.find(key);
  return found == self->state.members.end() ? nullptr : &found->second;
}

call own_call(pointer self, const member_key& key, const member& who) {
  return {0, key.first, who.from, self->clock().now() + own_call_limit};
}

void take_telemetry(pointer self, const call& to, pb::TelemetryCommand& command) {
  if (!command.has_settings()) return; // the response to a command that this server never sends
  const auto settings =
    std::make_shared<const pb::Settings>(std::move(*command.mutable_settings()));
  if (const auto found = check_settings(*settings); !found.is_ok())
    return refuse_settings(self, to, found);
  const member_key key{to.client, {settings->subscription().group().name()}};
  std::map<topic_name, subscription> topics;
  // A producer may send to more topics than it names.
  if (const auto* known = find_member(self, key); known != nullptr && is_producer(key))
    topics = known->topics;
  for (const auto& topic : settings->publishing().topics())
    topics[{topic.name()}];
  for (const auto& one : settings->subscription().subscriptions())
    topics[{one.topic().name()}] = subscription_of(one.topic(), one.expression());
  if (const auto why = enter_member(self, to, key, std::move(topics)))
    return refuse_settings(self, to, verdict_of(why));
  auto& mine = self->state.members.at(key);
  mine.telemetry = to.stream;
  mine.type = settings->client_type();
  join(self, to, key, topics_of(mine), [=](const caf::error& why) {
    // A topic may be created later. The calls that use it say that it is missing.
    if (why && code_of(why) != errc::topic_not_exist)
      return refuse_settings(self, to, verdict_of(why));
    answer_settings(self, to, key, *settings);
  });
}

void ensure_member(pointer self, const call& to, const group_name& group, const subscription& topic,
                   const on_error& done) {
  const member_key key{to.client, group};
  std::map<topic_name, subscription> topics;
  if (auto* known = find_member(self, key)) {
    known->heard = self->clock().now();
    if (known->topics.contains(topic.topic) && (is_producer(key) || known->group)) return done({});
    topics = known->topics;
  }
  const bool is_new = topics.insert_or_assign(topic.topic, topic).second;
  if (const auto why = enter_member(self, to, key, std::move(topics))) return done(why);
  join(self, to, key, {topic.topic}, [=](const caf::error& why) {
    // A topic that is forbidden would fail each later heartbeat.
    if (auto* known = find_member(self, key); known != nullptr && why && is_new)
      known->topics.erase(topic.topic);
    done(why);
  });
}

/// An unknown client gets OK: Go's SDK sends a heartbeat before it repeats its settings.
void take_heartbeat(pointer self, const call& to) {
  const auto roles = roles_of(self, to.client);
  const countdown open{roles.size(),
                       [=](const caf::error& why) { respond(self, to, verdict_of(why)); }};
  for (const auto& key : roles) {
    auto& mine = self->state.members.at(key);
    mine.heard = self->clock().now();
    mine.from = to.from;
    join(self, to, key, topics_of(mine), open);
  }
}

void take_farewell(pointer self, const call& to) {
  const auto roles = roles_of(self, to.client);
  const countdown open{roles.size(),
                       [=](const caf::error& why) { respond(self, to, verdict_of(why)); }};
  for (const auto& key : roles)
    leave(self, to, key, open);
}

void join_again(pointer self, const topic_name& topic) {
  for (const auto& [key, known] : self->state.members)
    if (known.topics.contains(topic))
      join(self, own_call(self, key, known), key, {topic}, [](const caf::error&) {});
}

void forget_silent_members(pointer self) {
  std::vector<member_key> silent;
  for (const auto& [key, known] : self->state.members)
    if (self->clock().now() - known.heard > member_silence_max) silent.push_back(key);
  for (const auto& key : silent)
    leave(self, own_call(self, key, self->state.members.at(key)), key, [](const caf::error&) {});
}

} // namespace cafmq::gateway::grpc
