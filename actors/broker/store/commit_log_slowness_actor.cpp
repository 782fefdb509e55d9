#include <chrono>
#include <string>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/received_message.hpp"

// What the log says of sends that took long. Others cost nothing here: their message is read again
// from the log only when there is a line to write.

namespace cafmq::writing {

namespace {

std::int64_t milliseconds(std::chrono::nanoseconds span) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(span).count();
}

} // namespace

void commit_log_state::tell_slow(const waiting_send& send) {
  const auto left_out = slow_sends.next_line(now());
  if (!left_out) return;
  const auto found = store().view()->view_message(send.receipt.first_position);
  if (!found) return; // retention was faster
  const received_message message{found->records, 0, nullptr};
  const auto record = check_record(found->records.span()).record;
  local_queue queue{{std::string{record.topic}}, record.queue};
  if (const auto waits = bring_back(record)) queue = waits->own;
  const auto stored = send.stored.value_or(now());
  const auto copied = milliseconds(now() - stored);
  log::warn("send-slow", log::one_message{message.msg_id(), message.trace_id()}, " from ",
            log::as{"client", message.born_host()}, " to queue ", queue.id, " of topic ",
            queue.topic, " was acknowledged after ",
            log::as{"tookMs", milliseconds(now() - send.taken)}, " ms: storing it took ",
            log::as{"storingMs", milliseconds(stored - send.taken)},
            " ms, waiting for other replicas ", log::as{"copiesMs", copied}, " ms",
            *left_out == 0 ? "" : "; " + std::to_string(*left_out) + " more since the last report");
}

} // namespace cafmq::writing
