#include "actors/broker/replication/log_healer_actor.hpp"

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <string>
#include <utility>
#include <vector>

#include "actors/broker/protocol/damage_restoring.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/copying.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq::copying {

/// A reminder to itself: is there new damage, or is a member back that could help?
struct healer_tick {};

} // namespace cafmq::copying

CAFMQ_LOCAL_MESSAGE(cafmq::copying::healer_tick)

namespace cafmq {

namespace {

using copying::healer_tick;

/// Damage is most often found by a start, and may not wait for the next one. The first look comes
/// soon, the others ever later.
constexpr std::chrono::milliseconds healer_interval_first{100};
constexpr std::chrono::milliseconds healer_interval_last{5'000};
/// Who reads a damaged message asks again after this time: a member may be back.
constexpr std::chrono::milliseconds hopeless_for{500};
/// How long readers wait for a member that is away, and may have what is damaged here.
constexpr std::chrono::seconds absent_patience{30};
constexpr std::chrono::seconds healer_patience{1};

using damaged_place = std::pair<log_position, log_position>;

struct log_healer_state {
  static inline const char* name = "log_healer";

  log_healer_parts parts;
  std::vector<damaged_place> damage; ///< still to be asked for
  std::vector<std::string> members;  ///< still to be asked
  broker_handle member;              ///< who is asked now; null: nobody
  bool is_asking = false;
  std::vector<damaged_place> hopeless; ///< nobody had this in the last round
  std::vector<std::string> asked;      ///< in the last round
  bool asks_again = false;             ///< all of them, when this round is over
  caf::actor_clock::time_point round_end{};
  std::chrono::milliseconds interval{healer_interval_first};
  caf::actor_clock::time_point damaged_since{}; ///< when new damage was looked for first
  bool misses_member = false;                   ///< one did not answer in the last round
  std::vector<caf::typed_response_promise<damage_restored>> waiting;
};

using healer_pointer = caf::stateful_actor<log_healer_state>*;

void ask_next_member(healer_pointer self);
void begin_round(healer_pointer self);
void miss_member(healer_pointer self);

bool has_hope(healer_pointer self) {
  const auto& state = self->state;
  const bool is_old = self->clock().now() - state.round_end > hopeless_for;
  return std::ranges::any_of(state.parts.view->damage(), [&](const damaged_place& place) {
    return is_old || std::ranges::find(state.hopeless, place) == state.hopeless.end();
  });
}

/// Those that copy now, and those that were known before: they may just be on their way back.
std::vector<std::string> members_of(const log_healer_state& state,
                                    const replication_status& status) {
  auto addresses = state.parts.members;
  for (const auto& copy : status.copies)
    addresses[copy.member] = copy.address;
  std::vector<std::string> result;
  for (const auto& [member, address] : addresses)
    if (member != status.member && address != status.master) result.push_back(address);
  if (!status.master.empty()) result.push_back(status.master);
  return result;
}

/// Nobody passes over messages that a member may have which is away: not while a slave stands in
/// for its master, and not at once where a slave is missing.
void answer_waiting(healer_pointer self) {
  auto answer = [=](bool stands_in) {
    auto& state = self->state;
    if (state.is_asking) return; // the end of the round answers
    const bool is_early = self->clock().now() - state.damaged_since < absent_patience;
    for (auto& one : std::exchange(state.waiting, {}))
      if (stands_in || (state.misses_member && is_early))
        one.deliver(make_error(errc::service_not_available,
                               "this store has corrupt messages, and an offline replica may have "
                               "intact copies; they can be read when it is back"));
      else
        one.deliver(damage_restored{});
  };
  make_request(self, self->state.parts.broker, healer_patience, get_broker_status{})
    .then(
      [=](const broker_status& status) {
        const auto& state = self->state;
        const bool has_newcomer =
          !state.hopeless.empty() && members_of(state, status.replication) != state.asked;
        if (has_newcomer && !state.is_asking) return begin_round(self);
        answer(status.replication.duty == broker_duty::acting);
      },
      [=](const caf::error&) { answer(false); });
}

/// Damage that was found meanwhile is asked for, too, before anybody passes over messages.
void end_round(healer_pointer self) {
  auto& state = self->state;
  state.is_asking = false;
  state.member = nullptr;
  state.round_end = self->clock().now();
  state.hopeless = state.damage;
  if (std::exchange(state.asks_again, false)) state.hopeless.clear();
  if (state.waiting.empty()) return;
  if (has_hope(self))
    begin_round(self);
  else
    answer_waiting(self);
}

/// The messages from `from` to `to` are whole again. What is left of the place follows in turn.
void note_healed(std::vector<damaged_place>& damage, std::size_t& place, log_position from,
                 log_position to) {
  const auto [begin, end] = damage[place];
  const auto at = damage.erase(damage.begin() + static_cast<std::ptrdiff_t>(place));
  const auto rest = to < end ? damage.insert(at, {to, end}) : at;
  if (begin < from) {
    damage.insert(rest, {begin, from});
    ++place;
  }
}

/// Each damaged place in turn; what this member does not have sound either, another one may have.
void ask_for_records(healer_pointer self, std::size_t place) {
  auto& state = self->state;
  if (place >= state.damage.size()) return ask_next_member(self);
  const auto [begin, end] = state.damage[place];
  auto go_on = [=](const caf::error& why) {
    if (why == caf::sec::request_timeout) return miss_member(self); // it hangs
    ask_for_records(self, place + 1);
  };
  make_request(self, state.member, healer_patience,
               get_records{begin, end, state.parts.view->extent()})
    .then(
      [=](const log_piece& piece) {
        make_request(self, self->state.parts.commit_log, caf::infinite,
                     heal_log{piece.from, piece.bytes})
          .then(
            [=](const log_healed& healed) {
              auto next = place;
              note_healed(self->state.damage, next, piece.from, healed.end);
              ask_for_records(self, next);
            },
            go_on);
      },
      go_on);
}

void ask_next_member(healer_pointer self) {
  auto& state = self->state;
  if (state.members.empty() || state.damage.empty()) return end_round(self);
  const auto address = std::move(state.members.back());
  state.members.pop_back();
  make_request(self, state.parts.connector, healer_patience, connect_broker{address})
    .then(
      [=](const broker_link& link) {
        self->state.member = link.handle;
        ask_for_records(self, 0);
      },
      [=](const caf::error&) { miss_member(self); });
}

void miss_member(healer_pointer self) {
  self->state.misses_member = true;
  ask_next_member(self);
}

void begin_round(healer_pointer self) {
  auto& state = self->state;
  state.is_asking = true;
  state.damage = state.parts.view->damage();
  if (!std::ranges::includes(state.hopeless, state.damage))
    state.damaged_since = self->clock().now();
  state.misses_member = false;
  state.members.clear();
  if (state.damage.empty()) return end_round(self);
  make_request(self, state.parts.broker, healer_patience, get_broker_status{})
    .then(
      [=](const broker_status& status) {
        self->state.asked = self->state.members = members_of(self->state, status.replication);
        ask_next_member(self);
      },
      [=](const caf::error&) { ask_next_member(self); });
}

caf::result<damage_restored> take_wish(healer_pointer self) {
  auto& state = self->state;
  auto promise = self->make_response_promise<damage_restored>();
  state.waiting.push_back(promise);
  if (state.is_asking) return promise;
  if (has_hope(self))
    begin_round(self);
  else
    answer_waiting(self);
  return promise;
}

/// Those that were asked just now may have had nothing to give yet.
caf::result<damage_restored> restore_end(healer_pointer self, const restore_log_end& request) {
  auto& state = self->state;
  for (const auto& [member, address] : request.members)
    state.parts.members[member] = address;
  if (state.parts.view->extent().doubtful_bytes == 0) return damage_restored{};
  state.asks_again = state.is_asking;
  if (!state.is_asking) state.hopeless.clear();
  return take_wish(self);
}

void wait_for_next_look(healer_pointer self) {
  auto& interval = self->state.interval;
  self->delayed_send(self, interval, healer_tick{});
  interval = std::min(2 * interval, healer_interval_last);
}

void look_around(healer_pointer self) {
  if (!self->state.is_asking) begin_round(self);
  wait_for_next_look(self);
}

void stop(healer_pointer self, caf::error why) {
  auto& state = self->state;
  for (auto& one : std::exchange(state.waiting, {}))
    one.deliver(damage_restored{});
  state.parts = {};
  state.member = nullptr;
  self->quit(std::move(why));
}

caf::behavior log_healer_actor(healer_pointer self, const log_healer_parts& parts) {
  make_safe(self);
  self->state.parts = parts;
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  self->send(parts.cold_reader, offer_restoring{});
  wait_for_next_look(self);
  return {
    [=](healer_tick) { look_around(self); },
    [=](restore_damage) { return take_wish(self); },
    [=](const restore_log_end& request) { return restore_end(self, request); },
  };
}

} // namespace

caf::actor spawn_log_healer(caf::actor_system& system, log_healer_parts parts) {
  return system.spawn(log_healer_actor, std::move(parts));
}

} // namespace cafmq
