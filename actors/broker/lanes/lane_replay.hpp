#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "messages/ids.hpp"

namespace cafmq {

/// Hands the rest of closed lanes in one queue to a pull consumer of the parent, which reads no
/// retry topic. The consumer is moved back, and skips the messages that it had passed.
///
/// It may still commit its former offset. So the lanes keep theirs until a commit proves that it
/// has consumed their messages, and each new consumer is moved back again.
class lane_replay {
public:
  /// The client and its connection.
  using consumer = std::pair<client_id, std::uint64_t>;

  /// `starts`: the first unfinished offset of each lane; not empty. `end`: behind their messages.
  lane_replay(std::map<group_name, queue_offset> starts, queue_offset end)
      : starts_(std::move(starts)), end_(end) {}

  const std::map<group_name, queue_offset>& starts() const { return starts_; }
  queue_offset end() const { return end_; }
  /// The consumer has the parent's own messages before this one.
  queue_offset passed() const { return passed_; }

  /// Where the consumer has to pull. If that is `from`, call `delivered` with the result.
  queue_offset admit(const consumer& who, queue_offset from) {
    if (who == who_ && (from == next_ || from == admitted_)) {
      ignored_moves_ = 0;
      return next_ = admitted_ = from;
    }
    ignored_moves_ = who == who_ ? ignored_moves_ + 1 : 0;
    who_ = who;
    is_restarted_ = ignored_moves_ >= 3;
    passed_ = next_ = is_restarted_ ? std::clamp(committed_, {}, std::max(from, {})) : from;
    for (const auto& [lane, start] : starts_)
      next_ = std::min(next_, start);
    last_ = no_offset;
    stale_ = committed_;
    notes_ = 0;
    return admitted_ = next_;
  }
  /// CafMQ's client goes back only if its offset is refused. It then drops what it has not
  /// consumed, and its former offset. So set the parent's offset back, too.
  bool is_restarted() const { return is_restarted_; }
  /// `last`: the last message before `end`, or no_offset.
  void delivered(const consumer& who, queue_offset from, queue_offset last, queue_offset next) {
    if (who != who_ || from != admitted_) return;
    last_ = std::max(last_, last);
    next_ = next;
  }

  void note_commit(queue_offset committed) {
    committed_ = committed;
    ++notes_;
  }
  bool is_finished() const {
    if (!who_ || next_ < end_ || notes_ < 2) return false; // the first may be from before the move
    if (last_ == no_offset) return true;
    return committed_ > last_
           && (is_restarted_ || committed_ > passed_
               || (committed_ == last_ + 1 && committed_ != stale_));
  }

private:
  std::map<group_name, queue_offset> starts_;
  queue_offset end_;
  std::optional<consumer> who_;
  std::int64_t ignored_moves_ = 0, notes_ = 0;
  bool is_restarted_ = false;
  queue_offset passed_, admitted_, next_, last_;
  queue_offset committed_, stale_; ///< the parent's offset now, and when the consumer was moved
};

} // namespace cafmq
