#include "actors/broker/clock_check/clock_check_actor.hpp"

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <set>
#include <utility>

#include "actors/broker/protocol/second_clock.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/duration_text.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq::clock_check {

struct round_due {};

} // namespace cafmq::clock_check

CAFMQ_LOCAL_MESSAGE(cafmq::clock_check::round_due)

namespace cafmq::clock_check {

namespace {

/// After a start the rounds come quickly, because this replica may be elected at any moment.
constexpr std::chrono::milliseconds interval_first{50};
constexpr std::chrono::milliseconds interval_alone{200};
constexpr std::chrono::milliseconds interval_incomplete{1'000};
constexpr std::chrono::milliseconds interval_usual{10'000};
/// Also the greatest error of a reading.
constexpr std::chrono::seconds request_limit{3};

struct state {
  static inline const char* name = "clock_check";

  clock_check_parts parts;
  broker_handle broker;
  caf::response_promise new_master; ///< waits until `is_decided`
  std::set<std::string> asked;      ///< addresses, in this round
  std::set<std::int64_t> answered;  ///< replicas, since the start
  std::chrono::milliseconds interval = interval_first;
  bool has_warned = false;
};

using pointer = caf::stateful_actor<state>*;

/// Another clock agrees, or a third one says which is right.
bool is_decided(pointer self) {
  const auto& own = self->state;
  return own.answered.size() > 1
         || (!own.answered.empty()
             && own.parts.clocks->confirmed(own.parts.machine_clock(), self->clock().now()));
}

void report(pointer self) {
  auto& parts = self->state.parts;
  const auto own = parts.machine_clock();
  const auto now = self->clock().now();
  const auto error = own - parts.clocks->corrected(own, now);
  const bool is_disputed = !parts.clocks->confirmed(own, now);
  if (std::exchange(self->state.has_warned, error != 0 || is_disputed)) return;
  if (error != 0)
    log::warn("clock-disagrees", "this machine's clock is ", duration_text(std::abs(error)),
              error > 0 ? " ahead of" : " behind", " the other replicas'; the broker uses theirs");
  else if (is_disputed)
    log::warn("clock-disagrees", "this machine's clock and that of the only reachable replica "
                                 "differ by over a minute; nothing expires until a third answers");
}

void ask(pointer self, const std::string& address);

/// A slave names only its master, and the master names the other slaves.
void ask_peers_of(pointer self, const replication_status& status) {
  auto& parts = self->state.parts;
  ask(self, status.master);
  for (const auto& copy : status.copies)
    if (copy.member != parts.own_id) ask(self, copy.address);
}

void take(pointer self, const std::string& address, const broker_status& status) {
  auto& parts = self->state.parts;
  const auto id = status.replication.member;
  if (id == parts.own_id || status.broker != parts.name || status.machine.clock == 0) return;
  parts.replicas[id] = address;
  parts.clocks->note(id, status.machine.clock, self->clock().now());
  if (const auto own = parts.machine_clock();
      std::abs(own - status.machine.clock) <= replica_clocks::tolerance_ms)
    parts.clocks->note_agreement(own, self->clock().now());
  const bool is_first = self->state.answered.insert(id).second && self->state.answered.size() == 1;
  if (self->state.new_master.pending() && is_decided(self))
    self->state.new_master.deliver(await_second_clock{});
  if (!is_first) report(self); // the third clock is usually about to arrive
  ask_peers_of(self, status.replication);
}

void ask(pointer self, const std::string& address) {
  if (address.empty() || !self->state.asked.insert(address).second) return;
  const auto ignore = [](const caf::error&) {}; // its last reading stays valid
  const auto read = [=](const broker_link& link) {
    make_request(self, link.handle, request_limit, get_broker_status{})
      .then(
        [=, sent = self->clock().now()](const broker_status& status) {
          // After a suspension, the response can be handled before its timeout.
          if (self->clock().now() - sent <= request_limit) take(self, address, status);
        },
        ignore);
  };
  make_request(self, self->state.parts.connector, request_limit, connect_broker{address})
    .then(read, ignore);
}

void run_round(pointer self) {
  auto& own = self->state;
  own.asked.clear();
  for (const auto& [id, address] : own.parts.replicas)
    if (id != own.parts.own_id) ask(self, address);
  make_request(self, own.broker, request_limit, get_broker_status{.asks_log = false})
    .then([=](const broker_status& status) { ask_peers_of(self, status.replication); },
          [](const caf::error&) {});
  self->delayed_send(self, own.interval, round_due{});
  const auto longest = own.answered.empty()      ? interval_alone
                       : own.answered.size() < 2 ? interval_incomplete
                                                 : interval_usual;
  own.interval = std::min(2 * own.interval, longest);
}

caf::result<await_second_clock> await_reading(pointer self, const await_second_clock& request) {
  auto& own = self->state;
  if (is_decided(self)) return await_second_clock{};
  if (own.new_master.pending()) own.new_master.deliver(await_second_clock{}); // of an earlier epoch
  own.new_master = self->make_response_promise();
  own.asked.clear();
  for (const auto& [id, address] : request.replicas)
    ask(self, address);
  return own.new_master;
}

caf::behavior clock_check_actor(pointer self, const clock_check_parts& parts) {
  make_safe(self);
  self->state.parts = parts;
  self->set_exit_handler([=](caf::exit_msg& message) {
    self->state.parts = {};
    self->state.broker = nullptr;
    self->quit(std::move(message.reason));
  });
  return {
    [=](const begin_clock_check& order) {
      self->state.broker = order.broker;
      run_round(self);
    },
    [=](round_due) { run_round(self); },
    [=](const await_second_clock& request) { return await_reading(self, request); },
  };
}

} // namespace

} // namespace cafmq::clock_check

caf::actor cafmq::spawn_clock_check(caf::actor_system& system, clock_check_parts parts) {
  return system.spawn(clock_check::clock_check_actor, std::move(parts));
}
