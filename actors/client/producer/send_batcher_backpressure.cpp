#include <algorithm>

#include "actors/client/producer/send_batcher.hpp"

namespace cafmq {

// How sends wait for a broker that is slower than the producer.

/// Such a refusal uses up no attempt.
bool send_batcher::waits_for_room(const outgoing& send, const caf::error& why) const {
  return config_.block_when_full && code_of(why) == errc::system_busy
         && (send.holds_room || is_quota_error(why));
}

/// The topic's other queues on that broker would get the same answer.
void send_batcher::back_off(lane& from, const caf::error& why) {
  from.busy = why;
  for (auto* one : watched_)
    if (one->topic == from.topic && one->broker == from.broker) one->rests = true;
}

void send_batcher::note_progress(lane& of, std::uint64_t number) {
  of.progressed_at = of.broker->progressed_at = last_look_;
  of.broker->newest_answered = std::max(of.broker->newest_answered, number);
}

/// Every wait still ends. A send is left to its deadline if it is in doubt, if the broker has
/// skipped its request, or if the broker serves other queues but stays busy for this one.
void send_batcher::extend_deadlines() {
  const auto step = config_.send_msg_timeout / extension_part_of_timeout;
  const auto is_due = [&](const broker_window& broker) {
    return broker.progressed_at - broker.extended_for > step;
  };
  const auto extend = [&](const lane& of, std::vector<outgoing>& sends) {
    const bool is_blocked = of.busy && !is_quota_error(of.busy);
    const auto deadline =
      (is_blocked ? of.progressed_at : of.broker->progressed_at) + config_.send_msg_timeout;
    for (auto& send : sends)
      if (send.holds_room && !send.in_doubt) send.deadline = std::max(send.deadline, deadline);
  };
  for (auto* one : watched_) {
    if (!one->link || !is_due(*one->broker)) continue;
    for (auto& waiting : one->sends.batches())
      extend(*one, waiting.sends);
    for (auto& waiting : one->again)
      extend(*one, waiting.sends);
  }
  for (auto& [number, request] : flights_)
    if (is_due(*request.to->broker) && number > request.to->broker->newest_answered)
      extend(*request.to, request.content.sends);
  for (auto& [name, broker] : windows_)
    if (is_due(broker)) broker.extended_for = broker.progressed_at;
}

} // namespace cafmq
