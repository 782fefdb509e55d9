#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "actors/broker/consumer_group/delivery_queue.hpp"

namespace cafmq {

/// A queue of which the members pop all messages. All before `next_` are finished, that are neither
/// in the table nor in its buffer.
class popped_queue final : public delivery_queue {
public:
  /// No more messages are given out while so many are unfinished.
  static constexpr std::size_t open_max = 10'000;

  /// `now` and `wall` are the same moment.
  popped_queue(const pop_progress& known, time_point now, wall_time_ms wall);

  void make_room() override;
  std::optional<read_range> next_new() const override;
  std::optional<read_range> next_again() const override;
  void take_again(const read_range& asked, const pulled_messages& found, time_point now) override;
  std::int64_t read_mark() const override { return committed().value; }
  /// Whether all that is there was read, or more than is wanted. What lies behind a run has to wait
  /// until that is done, so the run should be whole. `is_at_end`: nothing new is behind.
  bool has_run(std::int32_t count_max, bool is_at_end) const;
  void drop_unused() override;
  bool has_unused() const { return !unused_.messages().empty(); }
  /// Barriers do not wait for what has expired, so what was only read ahead must not come later.
  /// It is read again, because the store keeps what a former master may have delivered. Pre:
  /// `has_unused`.
  void drop_expired(queue_offset min);
  void drop_blocked() override {
    if (!open_.orders().empty()) unused_.drop_blocked(is_blocked(), 0);
  }

  void skip_time(std::chrono::milliseconds skip, time_point now) { open_.skip_time(skip, now); }

  queue_offset committed() const override;
  /// The message groups with an unfinished message before `end`. nullopt: it has not read so far.
  std::optional<std::set<std::uint32_t>> unfinished_before(queue_offset end) const;
  /// All that a next leader of the group needs.
  pop_progress progress(const local_queue& queue, time_point now, wall_time_ms wall) const;
  /// Unread messages that are finished. `progress` lacks them.
  std::set<queue_offset>& finished_early() { return early_; }

private:
  void add_new(const pulled_messages& found, time_point now) override;
  void begin_at(const pulled_messages& found) override;
  std::size_t buffered_bytes() const override { return unused_.bytes(); }
  bool can_fill(const response& to) const override;
  void fill(response& to) override;
  bool has_passed(queue_offset offset, bool is_own) const override;
  bool finish_unread(queue_offset offset) override {
    return early_.size() < open_max && early_.insert(offset).second;
  }
  void retry_backlogs() override { unused_.retry_deferred(); }

  pop_buffer::blocked_check is_blocked() const;
  std::optional<queue_offset> end_without_backlogs() const;

  queue_offset given_end_{0}; ///< nothing behind was given out
  queue_offset checked_min_{0};
  pop_buffer unused_;
  std::set<queue_offset> early_; ///< finished by somebody who got them from a former leader
};

} // namespace cafmq
