#include <set>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/rules/client_traits.hpp"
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

/// An SDK's client has one role.
constexpr std::size_t roles_max = 64;
constexpr std::size_t open_settings_max = 1'024;
constexpr std::chrono::milliseconds settings_pause_min{50}, settings_pause_max{30'000};

std::size_t bytes_of(const std::map<topic_name, subscription>& topics) {
  auto result = member_overhead_bytes;
  for (const auto& one : topics)
    result += topic_overhead_bytes + one.second.expression.size();
  return result;
}

std::vector<member_key> roles_of(pointer self, const std::string& user, const client_id& client) {
  std::vector<member_key> result;
  const auto& all = self->state.members;
  for (auto i = all.lower_bound({user, client, {}});
       i != all.end() && i->first.user == user && i->first.client == client; ++i)
    result.push_back(i->first);
  return result;
}

void release_unless_member(pointer self, const member_key& key) {
  if (roles_of(self, key.user, key.client).empty())
    self->state.parts->clients->release(identity_of(self, key.user, key.client), self->address());
}

/// Creates the member, or replaces its topics. It follows `claim_client`.
caf::error enter_member(pointer self, const call& to, const principal& user, const member_key& key,
                        std::map<topic_name, subscription> topics) {
  auto& session = self->state;
  const auto* known = find_member(self, key);
  const auto bytes = bytes_of(topics) + key.user.size();
  const auto total = session.member_bytes + bytes - (known == nullptr ? 0 : known->bytes);
  auto why =
    check_limit(topics.size(), client_topics_max, "topics, with those that its client has");
  if (!why && known == nullptr)
    why = check_limit(roles_of(self, key.user, key.client).size() + 1, roles_max,
                      "groups, with those that its client has");
  if (!why && total > member_bytes_max)
    why = make_error(errc::system_busy, "this connection has too many clients and subscriptions");
  if (why) {
    release_unless_member(self, key);
    return why;
  }
  auto& mine = session.members[key];
  session.member_bytes = total;
  mine.bytes = bytes;
  mine.topics = std::move(topics);
  note_call(self, mine, to, user);
  return {};
}

member remove_member(pointer self, const member_key& key) {
  auto gone = std::move(self->state.members.extract(key).mapped());
  self->state.member_bytes -= gone.bytes;
  release_unless_member(self, key);
  return gone;
}

join_consumer_group joining_of(const member_key& key,
                               const std::map<topic_name, subscription>& topics) {
  join_consumer_group request;
  request.group = key.group;
  request.client = key.client;
  request.sharing.strategy = popping_strategy;
  for (const auto& one : topics)
    request.subscriptions.push_back(one.second);
  return request;
}

permission_check any_user() { return may_request(join_producer_group{}); }

// -- at the brokers -------------------------------------------------------------------------------

void join_at(pointer self, const member_key& key, const relay_attempt& attempt,
             const on_error& done) {
  auto* mine = find_member(self, key);
  const auto joined = [=] {
    if (attempt.succeed()) done({});
  };
  if (mine == nullptr) return joined();
  attempt.port().announce(attempt.who(), key.client, mine->software);
  if (key.is_producer()) {
    const auto topic = attempt.queue().topic;
    // It would use up the checks of others, or replace a producer with the same client id. That may
    // be this client at another name server, to which a balancer has given its telemetry stream.
    const bool may_decide = attempt.port().permits(attempt.who(), decide_transaction{topic});
    if (!may_decide || !is_open(self, mine->telemetry)) {
      if (mine->joined.erase(topic) == 0 && !may_decide) return joined();
      return attempt.port().request(
        attempt.who(), leave_producer_group{producer_group_of(topic), key.client},
        [=](const group_left&) { joined(); }, attempt);
    }
    mine->joined.insert(topic);
    return attempt.join(
      {producer_group_of(topic), key.client, true, false, application_of(*mine->from)},
      on_reply<std::int32_t>{[=](std::int32_t body_bytes_max) {
        if (auto* known = find_member(self, key)) known->body_bytes_max = body_bytes_max;
        joined();
      }});
  }
  attempt.join(joining_of(key, mine->topics), [=](const group_settings& settings) {
    // A new broker has the defaults until it has compared itself with the others.
    if (auto* known = find_member(self, key);
        known != nullptr && (!known->group || settings.revision >= known->group->revision))
      known->group = settings;
    joined();
  });
}

void leave_at(const member_key& key, const relay_attempt& attempt,
              const on_reply<group_left>& left) {
  if (key.is_producer())
    attempt.port().request(
      attempt.who(), leave_producer_group{producer_group_of(attempt.queue().topic), key.client},
      left, attempt);
  else
    attempt.port().request(attempt.who(), leave_consumer_group{key.group, key.client}, left,
                           attempt);
}

replica_use use_of(const member_key& key) {
  return key.is_producer() ? replica_use::master : replica_use::reader;
}

std::vector<topic_name> names_in(const std::map<topic_name, subscription>& topics) {
  std::vector<topic_name> result;
  result.reserve(topics.size());
  for (const auto& one : topics)
    result.push_back(one.first);
  return result;
}

void join(pointer self, const call& to, const member_key& key,
          const std::vector<topic_name>& topics, const on_error& done) {
  const auto step = [=, is_asked = to.stream != 0](const relay_attempt& attempt,
                                                   const on_error& ended) {
    const auto group = key.is_producer() ? producer_group_of(attempt.queue().topic) : key.group;
    auto* mine = find_member(self, key);
    if (!is_asked || mine == nullptr || mine->replaced.erase({attempt.queue().broker, group}) == 0)
      return join_at(self, key, attempt, ended);
    // The client calls here, so the connection that has its id is dead. A leave lets it join again.
    leave_at(key, attempt, [=](const group_left&) { join_at(self, key, attempt, ended); });
  };
  at_all_brokers(self, to, use_of(key), topics, step, done);
}

void leave(pointer self, const call& to, const member_key& key, const member& gone,
           const on_error& done) {
  const auto step = [=](const relay_attempt& attempt, const on_error& ended) {
    leave_at(key, attempt, [=](const group_left&) {
      if (attempt.succeed()) ended({});
    });
  };
  const auto topics =
    key.is_producer() ? std::vector(gone.joined.begin(), gone.joined.end()) : names_in(gone.topics);
  at_all_brokers(self, to, use_of(key), topics, step, done);
}

/// If the session ends with them, the brokers notice that by themselves.
void forget_members(pointer self, const std::vector<member_key>& keys) {
  const auto& session = self->state;
  const bool ends =
    session.is_closed && session.incoming.empty() && keys.size() == session.members.size();
  for (const auto& key : keys) {
    const auto gone = remove_member(self, key);
    // Its other calls may go to another name server by now. The SDK opens its next stream there.
    if (is_open(self, gone.telemetry))
      finish(self, gone.telemetry, call_status::unavailable,
             "this client sends no heartbeats here");
    if (ends) continue;
    if (gone.replaced.empty()) release_messages(self, key, gone); // else it lives at another proxy
    leave(self, own_call(self, gone), key, gone, [](const caf::error&) {});
  }
}

/// It follows `claim_client`, too.
void add_topic(pointer self, const call& to, const principal& user, const member_key& key,
               const subscription& topic, const on_error& done) {
  std::map<topic_name, subscription> topics;
  if (const auto* known = find_member(self, key)) topics = known->topics;
  const bool is_new = topics.insert_or_assign(topic.topic, topic).second;
  if (const auto why = enter_member(self, to, user, key, std::move(topics))) return done(why);
  join(self, to, key, {topic.topic}, [=](const caf::error& why) {
    // A topic that is refused would fail each later heartbeat.
    if (auto* known = find_member(self, key); known != nullptr && why && is_new)
      known->topics.erase(topic.topic);
    done(why);
  });
}

/// Runs `step` for each role of the client that passes `check_of`, and responds. While no broker
/// can be asked, the password that one has last accepted counts.
void for_each_role(
  pointer self, const call& to, const std::function<permission_check(const member_key&)>& check_of,
  const std::function<void(const member_key&, const principal&, const on_error&)>& step) {
  const auto roles = roles_of(self, to.from->user, to.from->client);
  const auto answer = [=](const caf::error& why) { respond(self, to, verdict_of(why)); };
  if (roles.empty()) // Go's SDK sends a heartbeat before it repeats its settings
    return when_permitted(
      self, to, {}, any_user(), [=](const principal&) { answer({}); }, answer);
  const countdown open{roles.size(), answer};
  for (const auto& key : roles) {
    const auto go_on = [=](const principal& user) {
      find_member(self, key) == nullptr ? open.finish() : step(key, user, open);
    };
    const auto failed = [=](const caf::error& why) {
      const auto* known = find_member(self, key);
      if (known != nullptr && code_of(why) != errc::no_permission
          && known->user.has_signed(to.from->is_signed_with))
        step(key, principal{known->user}, [](const caf::error&) {});
      open.finish(why);
    };
    when_permitted(self, to, names_in(self->state.members.at(key).topics), check_of(key), go_on,
                   failed);
  }
}

// -- settings -------------------------------------------------------------------------------------

/// The SDKs hide the reason deep in their own logs.
void refuse_settings(pointer self, const call& to, const verdict& why) {
  const auto status = why.code == pb::UNAUTHORIZED        ? call_status::permission_denied
                      : why.code == pb::NOT_IMPLEMENTED   ? call_status::unimplemented
                      : why.code >= pb::TOO_MANY_REQUESTS ? call_status::unavailable
                                                          : call_status::invalid_argument;
  if (status != call_status::permission_denied && is_open(self, to.stream)
      && audit::may_warn(self->clock().now(), "settings from " + self->state.parts->place.host,
                         why.reason))
    log::warn("client-not-joined", "the settings of gRPC client ", to.from->client,
              " are refused: ", audit::bounded(why.reason));
  finish(self, to.stream, status, why.reason);
}

void answer_settings(pointer self, stream_id stream, const member_key& key, pb::Settings settings) {
  const auto* mine = find_member(self, key);
  if (mine == nullptr) return;
  if (key.is_producer())
    complete_for_producer(settings, mine->body_bytes_max);
  else
    complete_for_consumer(settings, mine->group.value_or(group_settings{}));
  pb::TelemetryCommand answer;
  write(*answer.mutable_status(), {});
  *answer.mutable_settings() = std::move(settings);
  write_to(self, stream, answer);
}

std::map<topic_name, subscription> topics_in(const pb::Settings& settings) {
  std::map<topic_name, subscription> topics;
  for (const auto& topic : settings.publishing().topics())
    topics[{topic.name()}];
  for (const auto& one : settings.subscription().subscriptions())
    topics[{one.topic().name()}] = subscription_of(one.topic(), one.expression());
  return topics;
}

/// A simple consumer keeps its own waiting time. The others take that of the server.
std::optional<std::chrono::milliseconds> polling_of(const pb::Settings& settings) {
  if (settings.client_type() == pb::PUSH_CONSUMER) return push_polling;
  if (!settings.subscription().has_long_polling_timeout()) return std::nullopt;
  return duration_of(settings.subscription().long_polling_timeout());
}

void apply_settings(pointer self, const call& to, const principal& user,
                    const std::shared_ptr<const pb::Settings>& settings, std::uint64_t serial) {
  if (!is_open(self, to.stream)) return;
  if (const auto owner = claim_client(self, to)) return forward(self, to, owner);
  const auto key = key_of(to, {settings->subscription().group().name()});
  bool is_new_stream = false;
  // Later settings may have been authenticated sooner, by another broker.
  if (const auto* known = find_member(self, key);
      known == nullptr || known->settings_serial < serial) {
    auto topics = topics_in(*settings);
    // A producer may send to more topics than it names.
    if (known != nullptr && key.is_producer())
      topics.insert(known->topics.begin(), known->topics.end());
    if (const auto why = enter_member(self, to, user, key, std::move(topics)))
      return refuse_settings(self, to, verdict_of(why));
    auto& mine = self->state.members.at(key);
    mine.settings_serial = serial;
    is_new_stream = std::exchange(mine.telemetry, to.stream) != to.stream;
    mine.telemetry_from = to.from;
    mine.type = settings->client_type();
    mine.software = software_of(settings->user_agent());
    mine.polling = polling_of(*settings);
  }
  join(self, to, key, names_in(self->state.members.at(key).topics), [=](const caf::error& why) {
    // A topic may be created later. The calls that use it say that it is missing.
    if (why && code_of(why) != errc::topic_not_exist)
      return refuse_settings(self, to, verdict_of(why));
    answer_settings(self, to.stream, key, *settings);
    const auto count =
      settings->publishing().topics_size() + settings->subscription().subscriptions_size();
    if (is_new_stream && count > 1
        && grpc_traits_of(software_of(settings->user_agent())).may_miss_settings)
      self->delayed_anon_send(self, settings_pause_min,
                              settings_due{to.stream, settings_pause_min});
  });
}

} // namespace

member* find_member(pointer self, const member_key& key) {
  const auto found = self->state.members.find(key);
  return found == self->state.members.end() ? nullptr : &found->second;
}

call own_call(pointer self, const member& who) {
  return {0, who.from, self->clock().now() + own_call_limit};
}

void take_telemetry(pointer self, const call& to, pb::TelemetryCommand& command) {
  if (!command.has_settings()) return; // the response to a command that this server never sends
  const auto settings =
    std::make_shared<const pb::Settings>(std::move(*command.mutable_settings()));
  if (const auto found = check_settings(*settings); !found.is_ok())
    return refuse_settings(self, to, found);
  auto& session = self->state;
  if (session.open_settings == open_settings_max)
    return refuse_settings(
      self, to,
      {pb::TOO_MANY_REQUESTS,
       "a connection may have " + std::to_string(open_settings_max) + " unanswered settings"});
  ++session.open_settings;
  const auto key = key_of(to, {settings->subscription().group().name()});
  const auto topics = topics_in(*settings);
  const auto apply = [=, serial = ++session.serial](const principal& user) {
    --self->state.open_settings;
    apply_settings(self, to, user, settings, serial);
  };
  when_permitted(self, to, names_in(topics),
                 key.is_producer() ? any_user() : may_request(joining_of(key, topics)), apply,
                 [=](const caf::error& why) {
                   --self->state.open_settings;
                   refuse_settings(self, to, verdict_of(why));
                 });
}

/// Node's SDK begins to wait for its settings when it has the routes of all its topics, and hangs
/// if they have come earlier. Nothing tells the server when that is.
void repeat_settings(pointer self, settings_due due) {
  for (const auto& [key, known] : self->state.members) {
    if (known.telemetry != due.telemetry) continue;
    pb::Settings settings;
    settings.set_client_type(known.type);
    settings.mutable_user_agent()->set_language(pb::NODE_JS);
    answer_settings(self, due.telemetry, key, std::move(settings));
    due.pause *= 2;
    if (due.pause < settings_pause_max) self->delayed_anon_send(self, due.pause, due);
    return;
  }
}

void note_call(pointer self, member& who, const call& to, const principal& user) {
  who.from = to.from;
  who.user = user;
  who.heard = self->clock().now();
  if (const auto connection = connection_of(self, to.stream)) who.connections.insert(connection);
}

void ensure_member(pointer self, const call& to, const group_name& group, const subscription& topic,
                   const on_error& done) {
  const auto key = key_of(to, group);
  // An SDK can receive with a new filter minutes before it repeats its settings.
  if (const auto* known = find_member(self, key);
      known != nullptr && known->group && known->topics.contains(topic.topic)
      && (is_lite_consumer(*known) || known->topics.at(topic.topic) == topic))
    return done({});
  const auto add = [=](const principal& user) {
    if (const auto owner = claim_client(self, to)) return forward(self, to, owner);
    add_topic(self, to, user, key, topic, done);
  };
  when_permitted(self, to, {topic.topic}, may_request(query_assignment{group, topic.topic}), add,
                 done);
}

void ensure_producer(pointer self, const call& to, const principal& user, const topic_name& topic,
                     bool is_half) {
  const auto key = key_of(to, {});
  if (auto* known = find_member(self, key); known != nullptr && known->topics.contains(topic))
    return note_call(self, *known, to, user);
  if (const auto owner = claim_client(self, to)) {
    if (is_half) self->send(owner, forwarded_half{to.from, user, topic});
    return;
  }
  add_topic(self, {to.stream, to.from, self->clock().now() + own_call_limit}, user, key, {topic},
            [](const caf::error&) {});
}

void take_heartbeat(pointer self, const call& to) {
  const auto check_of = [=](const member_key& key) -> permission_check {
    return [=](const relay_attempt& attempt) {
      const auto* known = find_member(self, key);
      if (known == nullptr || key.is_producer()) return caf::error{};
      return attempt.port().authorize(attempt.who(), joining_of(key, known->topics));
    };
  };
  for_each_role(self, to, check_of,
                [=](const member_key& key, const principal& user, const on_error& done) {
                  auto& mine = self->state.members.at(key);
                  if (mine.connections.empty()) renew_messages(self, key, mine);
                  note_call(self, mine, to, user);
                  if (std::exchange(mine.is_joining, true))
                    return done({}); // a join can take thousands of requests
                  join(self, to, key, names_in(mine.topics), [=](const caf::error& why) {
                    if (auto* known = find_member(self, key)) known->is_joining = false;
                    done(why);
                  });
                });
}

void take_farewell(pointer self, const call& to) {
  const auto check_of = [](const member_key& key) {
    return key.is_producer() ? any_user()
                             : may_request(leave_consumer_group{key.group, key.client});
  };
  for_each_role(self, to, check_of,
                [=](const member_key& key, const principal&, const on_error& done) {
                  auto gone = remove_member(self, key);
                  gone.from = to.from;
                  release_messages(self, key, gone);
                  leave(self, to, key, gone, done);
                });
}

/// The link between the client and its balancer may have broken, with the last responses on it.
void forget_telemetry(member& who) {
  who.telemetry = 0;
  who.reclaimed.clear();
  std::erase_if(who.renewals, [&](const auto& one) {
    return one.second.serial > who.receive_serials[{std::get<topic_name>(one.first),
                                                    std::get<broker_name>(one.first)}];
  });
}

/// A message that the client may not have got must not be renewed.
void forget_connection(pointer self, caf::actor_id connection, bool is_broken) {
  std::vector<member_key> gone;
  for (auto& [key, known] : self->state.members) {
    if (known.connections.erase(connection) == 0) continue;
    if (is_broken) known.reclaimed.clear();
    if (is_broken)
      std::erase_if(known.renewals,
                    [&](const auto& one) { return one.second.connection == connection; });
    // A call that is still being authenticated may be this member's.
    const bool is_needed =
      !known.renewals.empty()
      || (!is_broken && (known.lite_topics.size() > 0 || !self->state.incoming.empty()));
    if (known.connections.empty() && !is_needed) gone.push_back(key);
  }
  forget_members(self, gone);
  end_if_unused(self);
}

void join_again(pointer self, const topic_name& topic) {
  for (const auto& [key, known] : self->state.members)
    if (known.topics.contains(topic))
      join(self, own_call(self, known), key, {topic}, [](const caf::error&) {});
}

void note_replacement(pointer self, const member_replaced& notification) {
  for (auto& [key, known] : self->state.members)
    if (key.is_producer() || key.group == notification.group)
      known.replaced.emplace(notification.broker, notification.group);
}

void forget_silent_members(pointer self) {
  std::vector<member_key> silent;
  for (const auto& [key, known] : self->state.members)
    if (self->clock().now() - known.heard
        > (known.connections.empty() ? renewed_invisible : member_silence_max))
      silent.push_back(key);
  forget_members(self, silent);
  // Checks must not count for a producer that has lost its stream. Its heartbeats may go elsewhere.
  for (const auto& [key, known] : self->state.members)
    if (!known.joined.empty() && !is_open(self, known.telemetry))
      join(self, own_call(self, known), key, names_in(known.topics), [](const caf::error&) {});
}

} // namespace cafmq::gateway::grpc
