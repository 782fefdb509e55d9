#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "actors/client/consumer/shared_batch.hpp"
#include "messages/batch_messages.hpp"
#include "runtime/client/consume_outcome.hpp"

namespace cafmq {

/// Claimed messages: those of one call of a listener, or an orderly batch, whose calls follow each
/// other. It decides what each call gets and what its outcome means, for actors and threads alike.
class listener_job {
public:
  /// Starts over with the next messages of `from`, which must outlive their use. False: none are
  /// left. `reader` reads that batch.
  bool claim(shared_batch& from, const batch_reader& reader, std::int32_t call_size);
  /// Empty: the job has ended, because all is consumed, a call has not succeeded, or an orderly
  /// batch was revoked. The messages stay valid until `claim` or `release`.
  std::span<const received_message> next_call();
  /// Pre: `next_call` has returned messages.
  void complete_call(const consume_outcome& outcome);
  /// Adds the result of the ended job. False: it needs another report. An empty one takes any.
  bool add_to(consumed_parts& report) const;
  /// Drops its references to the pulled block.
  void release() { messages_.clear(); }

private:
  std::span<const received_message> current() const;

  const consume_batch* batch_ = nullptr;
  batch_part part_{};
  std::vector<received_message> messages_;
  std::size_t call_size_ = 1;
  std::size_t consumed_ = 0;
  consume_outcome outcome_ = consume_status::success; ///< of the last call
};

/// Logs that a batch of this queue had a damaged record, which is skipped.
void report_damage(const message_queue& queue);
/// Logs that the call which began with this message counts as failed.
void report_listener_timeout(const received_message& first);

} // namespace cafmq
