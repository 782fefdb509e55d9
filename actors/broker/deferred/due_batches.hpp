#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "messages/codec/delayed_records.hpp"
#include "messages/delay.hpp"

namespace cafmq {

/// Messages that go to one queue together.
struct due_batch {
  local_queue to;
  std::int32_t count = 0;
  std::vector<std::uint8_t> drafts;
  bool may_be_there = false; ///< delivered already, before this broker led
  log_position not_before{}; ///< as in `local_send`
  bool moves = false;        ///< as in `deliver_due`
  log_position waited_at{};  ///< of its first message
};

/// Messages that are due, gathered for their queues in the order in which they come.
class due_batches {
public:
  explicit due_batches(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// What may be there stays by itself, since the former leader made other batches.
  /// `waited_at`: where it waits; no earlier delivery lies before.
  void add(due_message message, bool may_be_there, log_position waited_at = {});
  /// An earlier commit may lie before `half`, which each check of the transaction moves.
  void add_committed(due_message message, bool may_be_there, log_position half);
  /// A timer for the target of a drain, which may have got it from a former leader.
  void add_moving(due_message timer);
  std::size_t bytes() const { return bytes_; }
  std::vector<due_batch> take();

private:
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::vector<due_batch> batches_;
};

} // namespace cafmq
