#include <memory>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/support/countdown.hpp"

namespace cafmq::gateway::grpc {

namespace {

constexpr std::size_t connection_lite_topics_max = 100'000;

using shared_sync = std::shared_ptr<const sync_lite_topics>;

std::size_t count_lite_topics(const session_state& session, const member_key& except) {
  std::size_t result = 0;
  for (const auto& [key, known] : session.members)
    if (key != except) result += known.lite_topics.size();
  return result;
}

/// All brokers must take it: one that is left out could not apply its start, or displace anybody.
void sync_at_brokers(pointer self, const call& to, const shared_sync& change,
                     const on_error& done) {
  const auto visit = [=](const topic_route& route) {
    const countdown open{route.brokers.size(), done};
    for (const auto& broker : route.brokers) {
      auto wanted = request_for(self, to, change->topic, replica_use::reader, broker.broker);
      wanted.bytes = change->names.size() * lite_topic_bytes_max;
      wanted.failed = open;
      wanted.run = [=](const relay_attempt& attempt) {
        const auto synced = [=](const lite_topics_synced&) {
          if (attempt.succeed()) open.finish();
        };
        attempt.port().request(attempt.who(), *change, synced, attempt);
      };
      self->state.relay->submit(std::move(wanted));
    }
  };
  self->state.relay->find_route(change->topic, visit, done);
}

void change_lite_topics(pointer self, const call& to, sync_lite_topics change) {
  const auto key = key_of(to, change.group);
  auto* mine = find_member(self, key);
  if (mine == nullptr) return respond(self, to, {pb::BAD_REQUEST, "the client has shut down"});
  const auto difference = mine->lite_topics.apply(change);
  const auto ended = [=](const verdict& status) {
    if (auto* known = find_member(self, key); known != nullptr && !status.is_ok())
      known->lite_topics.revert(difference);
    respond(self, to, status);
  };
  if (count_lite_topics(self->state, key) + mine->lite_topics.size() > connection_lite_topics_max)
    return ended({pb::LITE_SUBSCRIPTION_QUOTA_EXCEEDED,
                  "a connection may have " + std::to_string(connection_lite_topics_max)
                    + " lite subscriptions"});
  sync_at_brokers(self, to, std::make_shared<const sync_lite_topics>(std::move(change)),
                  [=](const caf::error& why) { ended(verdict_of(why)); });
}

void tell_displaced(pointer self, member& who, const std::vector<std::string>& names) {
  for (const auto& name : names) {
    who.lite_topics.erase(name);
    pb::TelemetryCommand command;
    write(*command.mutable_status(), {});
    command.mutable_notify_unsubscribe_lite_command()->set_lite_topic(name);
    if (is_open(self, who.telemetry)) write_to(self, who.telemetry, command);
  }
}

/// `may_repeat`: it pops once more if the broker needed the member's set first.
void try_lite_pop(pointer self, const member_key& key, const relay_attempt& attempt,
                  const pop_messages& wanted, const on_reply<popped_messages>& done,
                  bool may_repeat) {
  const auto* mine = find_member(self, key);
  if (mine == nullptr) return done({});
  const auto synced = [=](const lite_topics_synced&) {
    may_repeat ? try_lite_pop(self, key, attempt, wanted, done, false) : done({});
  };
  const auto popped = [=](const popped_lite& result) {
    auto* known = find_member(self, key);
    if (known != nullptr) tell_displaced(self, *known, result.displaced);
    if (known == nullptr || !result.needs_sync) return done(result.messages);
    attempt.port().request(attempt.who(), known->lite_topics.restate(wanted), synced, attempt);
  };
  attempt.port().request(attempt.who(), pop_lite{wanted, mine->lite_topics.revision()}, popped,
                         attempt);
}

} // namespace

/// After a restart of the proxy, receives may come before the settings.
bool is_lite_consumer(const member& who) {
  if (who.type == pb::CLIENT_TYPE_UNSPECIFIED)
    return who.group && !lite_parent_of(*who.group).value.empty();
  return who.type == pb::LITE_PUSH_CONSUMER || who.type == pb::LITE_SIMPLE_CONSUMER;
}

void take_lite_sync(pointer self, const call& to, pb::SyncLiteSubscriptionRequest& request) {
  sync_lite_topics change;
  change.client = to.from->client;
  if (const auto found = read_lite_sync(request, change); !found.is_ok())
    return respond(self, to, found);
  const auto wanted = std::make_shared<const sync_lite_topics>(std::move(change));
  const auto refuse = [=](const caf::error& why) { respond(self, to, verdict_of(why)); };
  const auto apply = [=](const principal& user) {
    if (auto* mine = find_member(self, key_of(to, wanted->group))) note_call(self, *mine, to, user);
    change_lite_topics(self, to, *wanted);
  };
  ensure_member(self, to, wanted->group, {wanted->topic}, [=](const caf::error& why) {
    if (why) return refuse(why);
    when_permitted(self, to, {wanted->topic},
                   may_request(query_assignment{wanted->group, wanted->topic}), apply, refuse);
  });
}

void pop_lite_topics(pointer self, const member_key& key, const relay_attempt& attempt,
                     const pop_messages& wanted, const on_reply<popped_messages>& done) {
  try_lite_pop(self, key, attempt, wanted, done, true);
}

} // namespace cafmq::gateway::grpc
