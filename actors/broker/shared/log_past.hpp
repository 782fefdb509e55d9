#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>

#include "messages/message.hpp"

namespace cafmq {

/// What the store knows of earlier lives of its log, for those who keep offsets: a log that lost
/// its end in a crash has other messages now under offsets that were in use before.
struct log_past {
  /// The present epoch; 0: unknown.
  std::function<std::int64_t()> epoch = [] { return std::int64_t{0}; };
  /// The first offset of a queue that may mean another message now than it did in an earlier epoch.
  /// Null: the log never lost anything.
  std::function<queue_offset(const local_queue&, std::int64_t epoch)> first_rewritten{};
  /// Where the next message of a queue will go. Null: unknown.
  std::function<queue_offset(const local_queue&)> max{};

  /// The log is a copy, and its master's may be longer: an offset beyond its end is sound, and so
  /// is one of a later epoch. Null: it is not.
  std::function<bool()> is_copy{};

  /// The epoch that an offset belongs to which was noted in the epoch `then`, once it is settled.
  std::int64_t epoch_after(std::int64_t then) const {
    return is_copy && is_copy() ? std::max(then, epoch()) : epoch();
  }

  /// Where to go on for who was at `offset` in the epoch `then` (0: unknown): there, or earlier.
  queue_offset settle(const local_queue& queue, queue_offset offset, std::int64_t then) const {
    if (is_copy && is_copy() && (then == 0 || then >= epoch())) return offset;
    if (first_rewritten && then != 0 && then != epoch())
      offset = std::min(offset, first_rewritten(queue, then));
    return max ? std::min(offset, max(queue)) : offset;
  }
};

/// As a `store_view` tells it.
template <class View>
log_past past_of(const std::shared_ptr<View>& view) {
  return {[view] { return view->log_epoch(); },
          [view](const local_queue& queue, std::int64_t epoch) {
            return view->first_rewritten(queue, epoch);
          },
          [view](const local_queue& queue) { return view->max(queue); },
          [view] { return view->is_copy(); }};
}

} // namespace cafmq
