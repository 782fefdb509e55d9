#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/broker/deferred/delay/recall_table.hpp"
#include "messages/codec/timer_mark.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// What holds when the queue ended at `end` before this broker led. A power cut may have spared the
/// mark, and taken messages that it speaks of: others come in their places.
timer_mark confined(timer_mark mark, queue_offset end);

struct due_timer {
  queue_offset offset;
  bool may_be_there = false; ///< delivered already, before this broker led
};

/// When each message is due that waits for a time of its own: 16 bytes a message. It is made from
/// the units of their queue, which say it.
class timer_index {
public:
  timer_index(const timer_mark& known, wall_time_ms now);
  timer_index(const timer_index&) = delete;
  timer_index& operator=(const timer_index&) = delete;

  /// The unit to be added next.
  queue_offset next() const { return next_; }
  /// `code`: as `timer_code` says, or 0, or what another program has written there.
  void add(std::int64_t code);
  /// What lies between `next` and this offset has expired.
  void skip_to(queue_offset offset);

  /// A message that has to be read before any other is delivered; nullopt: there is none.
  std::optional<queue_offset> unread() const;
  /// The same and those that follow it, up to `count_max` in all.
  std::vector<queue_offset> unread(std::size_t count_max) const;
  /// That message says this, and recalls `name` where its code is negative.
  void learn(std::int64_t code, const std::string& name);

  /// nullopt: nothing waits.
  std::optional<wall_time_ms> next_due() const;
  /// Up to `count_max` messages that are due, by their offsets.
  std::vector<due_timer> take_due(wall_time_ms now, std::size_t count_max);
  /// By a recall at or behind `from`.
  bool is_recalled(const std::string& name, queue_offset from = {}) const {
    return recalled_.contains(name, from);
  }
  /// It was delivered, or moved to another broker.
  bool is_finished(queue_offset offset) const;
  /// The first offset from `from` on that is not finished; `next` if there is none.
  queue_offset first_open(queue_offset from) const;
  /// What was taken is delivered.
  void finish();
  /// What holds when everything that was taken is delivered.
  timer_mark mark() const;
  std::int64_t size() const {
    return std::ssize(waiting_) + std::ssize(unread_) + std::ssize(taken_);
  }

private:
  struct entry {
    wall_time_ms due = 0;
    std::int64_t offset = 0;
    auto operator<=>(const entry&) const = default;
  };
  void put(std::int64_t offset, wall_time_ms due);
  void close(std::int64_t offset);
  void advance(timer_range taken);

  timer_mark known_;
  wall_time_ms began_; ///< the latest time that the clock of a former master has reached
  queue_offset next_;
  /// A bit for each undelivered message, in blocks by their first offsets. One long timer must not
  /// cost memory for all that were delivered after it.
  using block = std::bitset<512>;
  std::map<std::int64_t, block> open_;
  std::vector<entry> waiting_;      ///< a heap, the earliest on top
  std::deque<queue_offset> unread_; ///< ascending
  recall_table recalled_;
  std::vector<std::int64_t> taken_;
  timer_range newest_;               ///< what the last `take_due` has left nothing of
  std::vector<timer_range> earlier_; ///< of former ones, unless a later one includes them
};

} // namespace cafmq
