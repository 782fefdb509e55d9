#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "actors/broker/consumer_group/pop_buffer.hpp"
#include "messages/popping.hpp"
#include "messages/replication.hpp"

namespace cafmq {

/// A queue of a group whose members pop. It finds the records for its `delivery_table`. Of finished
/// messages it keeps nothing: all before `next_` are, that are not listed.
class popped_queue {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// No more messages are given out while so many are unfinished.
  static constexpr std::size_t open_max = 10'000;

  /// `now` and `wall` are the same moment.
  popped_queue(const pop_progress& known, time_point now, wall_time_ms wall);

  // -- reading ------------------------------------------------------------------------------------

  struct wish {
    queue_offset from;
    std::int32_t count = 0;
    bool is_backlog = false; ///< nobody had these, so the filter applies
  };
  /// Call it before reading for pops that wait: blocked message groups must not hold up others.
  void make_room();
  /// Messages that nobody had yet; nothing while there are enough.
  std::optional<wish> next_new() const;
  void take_new(const wish& asked, const pulled_messages& found, time_point now = {});
  /// Messages that are given out again are read once more, and not kept meanwhile. So is the
  /// backlog of a message group.
  std::optional<wish> next_again() const;
  void take_again(const wish& asked, const pulled_messages& found, time_point now);
  /// Whether all that is there was read, or more than is wanted. What lies behind a run has to wait
  /// until that is done, so the run should be whole. `is_at_end`: nothing new is behind.
  bool has_run(std::int32_t count_max, bool is_at_end) const;
  /// What was read and not given out is read again, by other rules or much later.
  void drop_unused();
  /// The same only for message groups that are blocked.
  void drop_blocked() {
    if (!open_.orders().empty()) unused_.drop_blocked(is_blocked(), 0);
  }
  /// Drops what was read for redelivery: all, or only what waits for its message group.
  void drop_redeliveries(bool only_blocked);
  /// While it is, redeliveries are read only when none is ready.
  void set_memory_tight(bool is_tight) { is_memory_tight_ = is_tight; }
  std::size_t unused_bytes() const { return unused_.bytes() + redelivery_bytes(); }

  // -- giving -------------------------------------------------------------------------------------

  using terms = delivery_table::terms;
  void repeat(std::uint32_t attempt) { open_.repeat(attempt); }
  void reclaim(std::uint32_t holder, const std::set<queue_offset>& except) {
    open_.reclaim(holder, except);
  }
  bool has_reserved() const { return open_.has_reserved(); }
  /// Whether `give` would return a message, after `repeat`.
  bool has_ready(const terms& wanted) const;

  /// Without `queue`.
  popped_messages give(const terms& wanted, time_point now);
  /// Likewise, one that has failed `deliveries_max` times, or that nobody can do: it is dead.
  popped_messages give_dead(std::int32_t deliveries_max, time_point now);

  // -- the end of a delivery ----------------------------------------------------------------------

  /// False: the message is finished, or somebody else has it by now.
  bool settle(const pop_receipt& receipt, pop_outcome outcome, std::chrono::milliseconds after,
              time_point now);
  /// False also if that is unknown. `is_own`: this leader of the group has given it out.
  bool is_finished(const pop_receipt& receipt, bool is_own) const;
  /// Messages whose time is over come again.
  void expire(time_point now);
  void expire_others(std::uint32_t attempt, bool in_order) {
    open_.expire_others(attempt, in_order);
  }
  /// When `expire` has something to do.
  std::optional<time_point> next_expiry() const;

  /// Where somebody goes on who knows nothing of single messages.
  queue_offset committed() const;
  /// The message groups with an unfinished message before `end`. nullopt: it has not read so far.
  std::optional<std::set<std::uint32_t>> unfinished_before(queue_offset end) const;
  /// All that a next leader of the group needs.
  pop_progress progress(const local_queue& queue, time_point now, wall_time_ms wall) const;
  const queue_history& history() const { return history_; }

private:
  using response = delivery_table::response;

  pop_buffer::blocked_check is_blocked() const;
  std::size_t redelivery_bytes() const;
  std::optional<queue_offset> next_redelivery() const;
  std::optional<queue_offset> end_without_backlogs() const;
  std::vector<queue_offset> unread_in(queue_offset from, queue_offset end) const;
  void give_again(response& to);
  void give_new(response& to);
  void retry_backlogs_after(time_point now);
  void begin_at(const pulled_messages& found);

  wall_time_ms since_ = 0;
  queue_offset next_;         ///< the next message to read
  queue_offset given_end_{0}; ///< nothing behind was given out
  pop_buffer unused_;
  bool is_memory_tight_ = false;
  std::optional<time_point> backlogs_readable_at_;
  queue_history history_;
  delivery_table open_;                         ///< all that are passed and not finished
  std::map<queue_offset, pulled_record> again_; ///< the visible ones that were read again
  std::set<queue_offset> early_; ///< finished by somebody who got them from a former leader
};

} // namespace cafmq
