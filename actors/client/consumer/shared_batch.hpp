#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "actors/client/consumer/record_runs.hpp"
#include "messages/client_consuming.hpp"

namespace cafmq {

/// A message that its listener failed on.
struct failed_place {
  queue_offset offset;
  std::uint32_t from = 0; ///< the byte where it begins, or one before it where a record begins
};

/// Of a listener that knows them by their offsets alone.
std::vector<failed_place> places_of(const std::vector<queue_offset>& failed);

/// What became of messages of a delivery. Several of these may tell of one delivery, each message
/// once.
struct consumed_parts {
  delivery_id delivery;
  std::vector<batch_part> parts;       ///< ascending
  std::vector<failed_place> failed;    ///< ascending
  queue_offset untried = no_offset;    ///< this message and those behind it were not tried
  std::chrono::nanoseconds elapsed{0}; ///< time in the listener; 0: not measured
  std::int32_t delay_level = 0;        ///< of `failed`: as in `return_messages`
};

/// Messages of a delivery that come back because no listener has begun them.
struct returned_part {
  delivery_id delivery;
  batch_part part;
};

/// A delivery on which several listeners work at once, in any thread. Each claims the next messages
/// when it is free, so none waits behind a slow one while another listener is idle, and what is
/// consumed has no gaps but those where somebody is still at work.
class shared_batch {
public:
  using report = std::function<void(consumed_parts)>;

  /// `tell` is called by the listeners' threads.
  explicit shared_batch(consume_batch batch, report tell = {})
      : batch_(std::move(batch)), tell_(std::move(tell)), next_(batch_.begin) {}

  const consume_batch& batch() const { return batch_; }

  /// The next messages, at most `count_max`, or all of a batch in order; empty when none are left.
  batch_part claim(std::int32_t count_max);
  /// What is left goes back, nobody can claim it any more.
  batch_part close();
  bool has_more() const { return next_.load(std::memory_order_relaxed) < batch_.end; }

  void tell(consumed_parts done) const { tell_(std::move(done)); }

private:
  const consume_batch batch_;
  const report tell_;
  std::atomic<std::uint32_t> next_;
};

using shared_batch_ptr = std::shared_ptr<shared_batch>;

/// Deliveries that wait for listeners, the oldest first.
class work_line {
public:
  void put(shared_batch_ptr batch) { batches_.push_back(std::move(batch)); }
  /// The oldest batch that has more to claim; null when there is none.
  shared_batch_ptr front();
  /// Takes back what no listener has begun in a queue.
  std::vector<returned_part> recall(const message_queue& queue);
  std::size_t size() const { return batches_.size(); }
  void clear() { batches_.clear(); }

private:
  std::deque<shared_batch_ptr> batches_;
};

} // namespace cafmq
