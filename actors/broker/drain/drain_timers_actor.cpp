// The timers that a drained broker passes on.
#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/rules/same_write.hpp"
#include "actors/support/log.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq::draining {

namespace {

/// Longer than a failover or a restart of the target.
constexpr std::chrono::seconds rest_of_move_patience{60};

using move_callback = std::function<void(const caf::error&)>;

/// Stores it behind the timers that are moved.
void keep_timer(pointer self, const deliver_due& timer, const move_callback& then) {
  deliver_due due{timer.batch};
  due.batch.repeated = has_move_mark(due.batch.drafts.span());
  make_request(self, self->state.host, caf::infinite, std::move(due))
    .then([=](const send_receipt&) { then({}); }, then);
}

void store_timer(pointer self, const deliver_due& timer, const move_callback& then) {
  auto& state = self->state;
  if (state.keeps_timers) return keep_timer(self, timer, then);
  if (!state.target)
    return then(make_error(errc::service_not_available, "the drain target is not available"));
  if (std::exchange(state.moving_to, state.target.address()) != state.target.address())
    self->monitor(state.target);
  // No timeout: a slow target still stores them, and may no longer know that when they come again.
  move_to_target(self, {timer.batch}, then, std::nullopt);
}

/// A drained broker takes no more timers, and passes on those that it has.
void store_unless_moved(pointer self, const deliver_due& timer, std::vector<broker_handle> unasked,
                        const move_callback& then) {
  constexpr std::int32_t same_key_max = 64;
  const auto drafts = timer.batch.drafts.span();
  const auto key = find_property(check_record(drafts).record.properties, property::unique_key);
  if (unasked.empty() || key.empty() || !has_move_mark(drafts))
    return store_timer(self, timer, then);
  const auto former = unasked.back();
  unasked.pop_back();
  make_request(self, former, request_limit,
               query_messages{timer.batch.topic, std::string{key}, same_key_max})
    .then(
      [=](const found_messages& found) {
        const auto sent = check_record(timer.batch.drafts.span()).record;
        bool is_there = false;
        for_each_record(found.records.span(),
                        [&](const record_view& one) { is_there |= is_same_write(one, sent); });
        is_there ? then({}) : store_unless_moved(self, timer, unasked, then);
      },
      then);
}

} // namespace

caf::result<send_receipt> pass_on(pointer self, const deliver_due& timer) {
  auto& state = self->state;
  if (!state.target && !state.keeps_timers)
    return make_error(errc::service_not_available, "the drain target is not available");
  auto promise = self->make_response_promise<send_receipt>();
  const auto open = ++state.last_move;
  state.moves.emplace(open, promise);
  store_unless_moved(self, timer, state.former_targets, [=](const caf::error& why) mutable {
    if (self->state.moves.erase(open) == 0) return;
    if (why) {
      self->state.refusal = sentence(why);
      promise.deliver(make_error(errc::service_not_available, sentence(why)));
    } else {
      self->state.blocked_for = {};
      promise.deliver(send_receipt{});
    }
  });
  return promise;
}

void watch_rest_of_move(pointer self) {
  constexpr std::chrono::seconds interval{1};
  auto& state = self->state;
  self->delayed_send(self, interval, check_move{});
  state.blocked_for += interval; // the time of a suspended process does not count
  if (state.blocked_for <= rest_of_move_patience
      || (state.keeps_timers && state.former_targets.empty()))
    return;
  log::warn("drain-move-abandoned", "broker ", state.config.drain_to,
            " has taken no delayed message for ", rest_of_move_patience.count(),
            " s, so the rest stays here; those that it has stored without a response can be "
            "delivered twice");
  state.keeps_timers = true;
  state.former_targets.clear();
  abandon_moves(state);
}

void abandon_moves(drain_state& state) {
  state.moving_to = nullptr;
  for (auto& [number, one] : std::exchange(state.moves, {}))
    one.deliver(make_error(errc::service_not_available, "the drain has lost its target"));
}

} // namespace cafmq::draining
