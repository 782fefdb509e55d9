#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/consumer_group/pop_buffer.hpp"
#include "messages/popping.hpp"

namespace cafmq {

/// A queue of a group whose members pop: deliveries, receipts, expiry, redeliveries and dead
/// letters. Of finished messages it keeps nothing.
///
/// A derived class keeps the messages that wait for their first delivery, and has the stored form:
/// `popped_queue` for a whole topic, `lite_queue` for lite topics.
class delivery_queue {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using terms = delivery_table::terms;

  virtual ~delivery_queue() = default;

  // -- reading ------------------------------------------------------------------------------------

  struct read_range {
    queue_offset from;
    std::int32_t count = 0;
    bool is_backlog = false; ///< nobody had these, so the filter applies
    /// For redeliveries: one that no consumer has had is finished unless this selects it.
    std::shared_ptr<const record_selector> selects{};
  };
  /// Call it before reading for pops that wait: blocked message groups must not hold up others.
  virtual void make_room() {}
  /// Messages that are new to the group; nothing while there are enough.
  virtual std::optional<read_range> next_new() const = 0;
  void take_new(const read_range& asked, const pulled_messages& found, time_point now = {});
  /// Messages that are given out again are read once more, and not kept meanwhile. So are backlogs.
  virtual std::optional<read_range> next_again() const = 0;
  virtual void take_again(const read_range& asked, const pulled_messages& found,
                          time_point now) = 0;
  /// It changes when a read has made progress that is to be saved.
  virtual std::int64_t read_mark() const = 0;
  /// What was read and not given out is read again, by other rules or much later.
  virtual void drop_unused() = 0;
  /// The same only for what no waiting pop can get.
  virtual void drop_blocked() = 0;
  /// Drops what was read for redelivery: all, or only what waits for its message group.
  void drop_redeliveries(bool only_blocked);
  /// While it is, redeliveries are read only when none is ready.
  void set_memory_tight(bool is_tight) { is_memory_tight_ = is_tight; }
  std::size_t unused_bytes() const { return buffered_bytes() + redelivery_bytes(); }

  // -- giving -------------------------------------------------------------------------------------

  void repeat(std::uint32_t attempt) { note_released(open_.repeat(attempt)); }
  void reclaim(std::uint32_t holder, const std::set<queue_offset>& except) {
    note_released(open_.reclaim(holder, except));
  }
  const delivery_table& table() const { return open_; }
  /// Whether `give` would return a message, after `repeat`.
  bool has_ready(const terms& wanted) const;

  /// Without `queue`.
  popped_messages give(const terms& wanted, time_point now);
  /// Likewise, one that has failed `deliveries_max` times, or that nobody can do: it is dead.
  popped_messages give_dead(std::int32_t deliveries_max, time_point now);

  // -- the end of a delivery ----------------------------------------------------------------------

  /// False: the message is finished, or somebody else has it by now.
  bool settle(const pop_receipt& receipt, pop_outcome outcome, std::chrono::milliseconds after,
              time_point now, bool is_from_proxy = false);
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
  virtual queue_offset committed() const = 0;
  const queue_history& history() const { return history_; }

protected:
  using response = delivery_table::response;

  static constexpr std::size_t again_max = 4'096;
  static constexpr std::int32_t read_at_once = 1'024;

  delivery_queue(wall_time_ms since, queue_offset next) : since_(since), next_(next) {}
  delivery_queue(const delivery_queue&) = default;
  delivery_queue(delivery_queue&&) = default;
  delivery_queue& operator=(const delivery_queue&) = default;
  delivery_queue& operator=(delivery_queue&&) = default;

  virtual void add_new(const pulled_messages& found, time_point now) = 0;
  /// The queue begins later now, ends earlier, or belongs to another topic.
  virtual void begin_at(const pulled_messages& found) = 0;
  virtual std::size_t buffered_bytes() const = 0;
  /// Whether `fill` would add a message.
  virtual bool can_fill(const response& to) const = 0;
  virtual void fill(response& to) = 0;
  /// For a message that is not in the table: whether it has been finished.
  virtual bool has_passed(queue_offset offset, bool is_own) const = 0;
  /// A former leader may have given out a message that this one has not read. False: it is ignored.
  virtual bool finish_unread(queue_offset) { return false; }
  /// These have become visible, or have left the table.
  virtual void note_released(const delivery_table::offsets&) {}
  /// The pause after `retry_backlogs_after` is over.
  virtual void retry_backlogs() {}

  /// 0 unless the pop is ordered.
  static std::uint32_t order_for(const response& to, const pulled_record& record) {
    return to.wanted.order == pop_order::none ? 0 : record.order();
  }
  /// Adds a message of `again_` if it may go. False: the response has no room for it.
  bool give_again(response& to, queue_offset offset);
  /// `wanted`: messages of the table, with all of `again_`.
  std::optional<read_range> next_redeliveries(const std::set<queue_offset>& wanted) const;
  void take_redeliveries(const read_range& asked, const pulled_messages& found, time_point now);
  void retry_backlogs_after(time_point now);
  bool are_backlogs_readable() const { return !backlogs_readable_at_; }

  wall_time_ms since_ = 0;
  queue_offset next_;                           ///< the next message to read
  delivery_table open_;                         ///< all that are passed and not finished
  std::map<queue_offset, pulled_record> again_; ///< the visible ones that were read again
  queue_history reread_history_;                ///< of the last `take_again`

private:
  std::size_t redelivery_bytes() const;
  std::optional<queue_offset> first_redelivery(const std::set<queue_offset>& wanted) const;
  std::vector<queue_offset> unread_in(queue_offset from, queue_offset end) const;

  bool is_memory_tight_ = false;
  std::optional<time_point> backlogs_readable_at_;
  queue_history history_;
};

} // namespace cafmq
