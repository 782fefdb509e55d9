#include "actors/broker/replication/learner_source_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <map>
#include <utility>

#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/replication/piece_end.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/metadata_log.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/user_exchange.hpp"

namespace cafmq::learner_source {

/// A reminder to itself: is more confirmed?
struct look_at_log {};

} // namespace cafmq::learner_source

CAFMQ_LOCAL_MESSAGE(cafmq::learner_source::look_at_log)

namespace cafmq::learner_source {

namespace {

using time_point = caf::actor_clock::time_point;
using promise_type = caf::typed_response_promise<learner_response>;

/// Records gather for so long. With 16 fetches in flight, that fills a round trip of 400 ms.
constexpr std::chrono::milliseconds busy_interval{25};
constexpr std::chrono::milliseconds idle_interval{100};
/// Without news a learner hears so often that it has everything.
constexpr std::chrono::milliseconds heartbeat_interval{200};
constexpr std::chrono::seconds learner_patience{10};
constexpr std::size_t learners_max = 100;

struct learner {
  std::uint64_t handshake = 0;
  std::int64_t log_epoch = 0; ///< it knows no later one
  std::map<std::string, log_position> told_deletions{};
  std::deque<std::pair<copy_log, promise_type>> fetches{}; ///< answered in order
  log_position sent{};
  bool is_reading = false;
  time_point heard{};
  time_point answered{};
};

struct source_state {
  static inline const char* name = "learner_source";

  replica_settings config;
  learner_source_parts parts;
  std::map<std::string, learner> learners; ///< by address
  std::uint64_t handshakes = 0;
  bool is_looking = false;
  time_point last_activity_at{};
};

using inbox = typed_handle<learner_response(learner_request), void(look_at_log)>;
using pointer = inbox::stateful_pointer<source_state>;

template <class Message>
learner_response encoded(const Message& message) {
  return {remoting::encode_native(message)};
}

bool is_open(const source_state& state) {
  return state.parts.counters->is_master || state.parts.counters->has_handed_over;
}

/// What a master has left when it handed over is the log, whether confirmed or not.
log_position limit_of(const source_state& state) {
  const auto& view = *state.parts.view;
  return state.parts.counters->has_handed_over ? view.extent().end : view.confirmed_end();
}

caf::error not_following() {
  return make_error(errc::is_slave, "the master has changed; the learner must send a handshake");
}

void drop(source_state& state, const std::string& address, const caf::error& why) {
  if (auto gone = state.learners.extract(address); !gone.empty())
    for (auto& [fetch, promise] : gone.mapped().fetches)
      promise.deliver(why);
}

std::vector<topic_deletion> take_deletions(const source_state& state, learner& to,
                                           log_position limit) {
  std::vector<topic_deletion> result;
  for (const auto& [topic, end] : state.parts.view->deletions().log_ends)
    if (end <= limit && std::exchange(to.told_deletions[topic], end) != end)
      result.push_back({{topic}, end});
  return result;
}

void answer(pointer self, learner& to, log_piece piece, log_position limit) {
  piece.end = piece.confirmed = std::max(limit, end_of(piece));
  to.sent = std::max(to.sent, end_of(piece));
  to.answered = self->clock().now();
  to.fetches.front().second.deliver(encoded(piece));
  to.fetches.pop_front();
}

void serve(pointer self, const std::string& address);

void read_next(pointer self, const std::string& address, learner& to, log_position limit) {
  auto wanted = to.fetches.front().first;
  wanted.from = to.sent;
  wanted.bytes_max = static_cast<std::int32_t>(std::clamp<std::int64_t>(
    wanted.bytes_max, 1,
    std::min<std::int64_t>(limit - to.sent, self->state.config.ha_transfer_batch_size)));
  to.is_reading = true;
  self->state.last_activity_at = self->clock().now();
  const auto go_on = [=, handshake = to.handshake](caf::expected<log_piece> piece) {
    auto& state = self->state;
    const auto found = state.learners.find(address);
    if (found == state.learners.end() || found->second.handshake != handshake) return;
    if (!piece) return drop(state, address, piece.error());
    if (found->second.log_epoch != state.parts.view->log_epoch())
      return drop(state, address, not_following());
    found->second.is_reading = false;
    answer(self, found->second, std::move(*piece), limit);
    if (found->second.sent < limit) serve(self, address);
  };
  make_request(self, self->state.parts.cold_reader, caf::infinite, wanted)
    .then([=](log_piece& piece) { go_on(std::move(piece)); },
          [=](caf::error& why) { go_on(std::move(why)); });
}

void serve(pointer self, const std::string& address) {
  auto& state = self->state;
  auto& to = state.learners.at(address);
  const auto now = self->clock().now();
  if (!is_open(state) || to.log_epoch != state.parts.view->log_epoch()
      || now - to.heard > learner_patience)
    return drop(state, address, not_following());
  if (to.fetches.empty() || to.is_reading) return;
  const auto limit = limit_of(state);
  if (auto deletions = take_deletions(state, to, limit); !deletions.empty())
    return answer(self, to, {to.sent, {}, {}, {}, false, std::move(deletions)}, limit);
  if (to.sent < limit) return read_next(self, address, to, limit);
  if (now - to.answered >= heartbeat_interval) answer(self, to, {to.sent, {}, {}, {}}, limit);
}

void look(pointer self) {
  auto& state = self->state;
  std::vector<std::string> addresses;
  addresses.reserve(state.learners.size());
  for (const auto& [address, one] : state.learners)
    addresses.push_back(address);
  for (const auto& address : addresses)
    serve(self, address);
  state.is_looking = !state.learners.empty();
  const bool is_busy = self->clock().now() - state.last_activity_at < std::chrono::seconds{1};
  if (state.is_looking)
    self->delayed_send(self, is_busy ? busy_interval : idle_interval, look_at_log{});
}

void take_fetch(pointer self, const std::string& address, const copy_log& fetch,
                promise_type promise) {
  auto& state = self->state;
  const auto found = state.learners.find(address);
  if (found == state.learners.end() || std::ssize(found->second.fetches) > ha_fetches_in_flight_max)
    return static_cast<void>(promise.deliver(not_following()));
  auto& from = found->second;
  from.heard = self->clock().now();
  from.sent = std::max(from.sent, fetch.from);
  from.fetches.emplace_back(fetch, std::move(promise));
  if (limit_of(state) - from.sent >= state.config.ha_transfer_batch_size) serve(self, address);
}

caf::error check_learner(const source_state& state, const std::string& address,
                         const follow_log& request) {
  const auto& config = state.config;
  if (auto refused = check_same_log(config, request, "learner")) return refused;
  if (state.learners.size() >= learners_max && !state.learners.contains(address))
    return make_error(errc::system_busy,
                      config.broker_name + " has " + std::to_string(learners_max) + " learners");
  return {};
}

void admit(pointer self, const std::string& address, followed_log log, promise_type promise) {
  auto& state = self->state;
  drop(state, address, not_following());
  auto& admitted = state.learners[address] = {
    .handshake = ++state.handshakes,
    .log_epoch = log.log.epochs.empty() ? 0 : log.log.epochs.back().number,
    .heard = self->clock().now()};
  log.deletions = take_deletions(state, admitted, limit_of(state));
  promise.deliver(encoded(log));
  if (!state.is_looking) look(self);
}

template <class Handle, class Request>
void pass_on(pointer self, const Handle& to, Request request, promise_type promise) {
  make_request(self, to, caf::infinite, std::move(request))
    .then([=](const reply_to<Handle, Request>& reply) mutable { promise.deliver(encoded(reply)); },
          [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

void send_users(pointer self, const std::string& digest, promise_type promise) {
  const auto& state = self->state;
  if (!state.parts.access) return static_cast<void>(promise.deliver(encoded(users_exchanged{})));
  pass_on(self, state.parts.access, exchange_users{state.config.broker_cluster_name, digest},
          std::move(promise));
}

/// Calls `then` if the request is of this type.
template <class Request, class Then>
bool take_as(const learner_request& request, promise_type& promise, Then then) {
  if (request.type != remoting::native_type<Request>) return false;
  if (const auto decoded = remoting::decode_native<Request>(request.body))
    then(*decoded);
  else
    promise.deliver(decoded.error());
  return true;
}

caf::result<learner_response> take(pointer self, const learner_request& request) {
  const auto& state = self->state;
  const bool wants_unmerged =
    request.wants_unmerged_users && request.type == remoting::native_type<exchange_users>;
  if (!wants_unmerged && !is_open(state))
    return make_error(errc::is_slave,
                      "this replica of " + state.config.broker_name + " is not its master");
  auto promise = self->make_response_promise<learner_response>();
  const auto& address = request.learner;
  const auto describe = [&](const describe_log& query) {
    // With an id, the master makes sure that its log has a snapshot of the metadata.
    const std::int64_t id = query.follower != 0 && state.parts.counters->is_master ? -1 : 0;
    pass_on(self, state.parts.metadata_store, describe_log{id}, promise);
  };
  const auto greet = [&](const follow_log& handshake) {
    if (auto refused = check_learner(state, address, handshake))
      return static_cast<void>(promise.deliver(std::move(refused)));
    make_request(self, state.parts.cold_reader, caf::infinite, handshake)
      .then([=](followed_log& log) { admit(self, address, std::move(log), promise); },
            [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  };
  const auto fetch = [&](const copy_log& one) { take_fetch(self, address, one, promise); };
  const auto read = [&](const get_records& one) {
    pass_on(self, state.parts.cold_reader, one, promise);
  };
  const auto users = [&](const exchange_users& one) { send_users(self, one.digest, promise); };
  if (!take_as<exchange_users>(request, promise, users)
      && !take_as<copy_log>(request, promise, fetch)
      && !take_as<describe_log>(request, promise, describe)
      && !take_as<follow_log>(request, promise, greet)
      && !take_as<get_records>(request, promise, read))
    promise.deliver(make_error(errc::no_permission, "a learner may only follow the log"));
  return promise;
}

inbox::behavior_type learner_source_actor(pointer self, const replica_settings& config,
                                          learner_source_parts parts) {
  make_safe(self);
  self->state.config = config;
  self->state.parts = std::move(parts);
  self->set_exit_handler([=](caf::exit_msg& message) {
    auto& state = self->state;
    while (!state.learners.empty())
      drop(state, std::string{state.learners.begin()->first},
           make_error(errc::is_slave, "the master is stopping"));
    state.parts = {};
    self->quit(std::move(message.reason));
  });
  return {
    [=](const learner_request& request) { return take(self, request); },
    [=](look_at_log) { look(self); },
  };
}

} // namespace

} // namespace cafmq::learner_source

namespace cafmq {

typed_handle<learner_response(learner_request)> spawn_learner_source(caf::actor_system& system,
                                                                     const replica_settings& config,
                                                                     learner_source_parts parts) {
  return system.spawn(learner_source::learner_source_actor, config, std::move(parts));
}

} // namespace cafmq
