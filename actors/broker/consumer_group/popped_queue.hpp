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

/// A queue of a group whose members pop. It knows which messages are given out, and which come
/// again. Of those that are finished it keeps nothing: all before `next_` are, that are not listed.
///
/// The rule for FIFO: a message is delivered only if all earlier ones of its message group are
/// finished, or are in the same response.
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
    if (!orders_.empty()) unused_.drop_blocked(is_blocked(), 0);
  }
  /// Drops what was read for redelivery: all, or only what waits for its message group.
  void drop_redeliveries(bool only_blocked);
  /// While it is, redeliveries are read only when none is ready.
  void set_memory_tight(bool is_tight) { is_memory_tight_ = is_tight; }
  std::size_t unused_bytes() const { return unused_.bytes() + redelivery_bytes(); }

  // -- giving -------------------------------------------------------------------------------------

  struct terms {
    std::int32_t count_max = 32;
    std::int64_t bytes_max = 1024 * 1024;
    std::chrono::milliseconds invisible{60'000};
    pop_order order = pop_order::none;
    std::uint32_t attempt = 0;
    bool takes_retries = true; ///< false: only messages that nobody had yet
  };
  /// A member asks once more: what it got then comes again, but not to others.
  void repeat(std::uint32_t attempt);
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
  /// So do those of all other attempts, ahead of their time. `in_order`: ordered ones, too.
  void expire_others(std::uint32_t attempt, bool in_order);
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
  using place = pulled_record;

  struct delivery {
    std::int32_t count = 0;
    std::uint32_t order = 0;
    time_point visible_at{};
    bool is_hopeless = false;  ///< a member says so
    bool has_failed = false;   ///< for the last member that had it, or one before it has
    bool was_done = false;     ///< it comes again only since one before it has failed
    bool is_suspended = false; ///< the next delivery has the same number; this is not saved
    bool is_overtaken = false; ///< a later one of its run is finished; this is not saved
    std::uint32_t attempt = 0; ///< of the member that had it last, which may ask once more
    place record{};            ///< only while it waits to be given out again
  };

  /// What is given out at once.
  struct giving {
    const terms& wanted;
    time_point now;
    popped_messages messages{};
    std::vector<std::uint8_t> records{};
    std::set<queue_offset> offsets{};    ///< only of runs
    std::set<std::uint32_t> overtaken{}; ///< the groups of such messages

    bool has_room(const place& record) const {
      return messages.count == 0 || std::ssize(records) + record.size <= wanted.bytes_max;
    }
  };

  /// The message of the same group that comes before this one and is not finished.
  std::optional<queue_offset> before(std::uint32_t order, queue_offset offset) const;
  pop_buffer::blocked_check is_blocked() const;
  std::size_t redelivery_bytes() const;
  std::optional<queue_offset> next_redelivery() const;
  std::optional<queue_offset> end_without_backlogs() const;
  void reopen(const open_message& saved, std::chrono::milliseconds hidden_for, time_point now);
  bool may_go(const giving& to, std::uint32_t order, queue_offset offset) const;
  bool follows_failure(const delivery& one, queue_offset offset) const;
  void hand_out(giving& to, queue_offset offset, const place& record, std::uint32_t order);
  void give_again(giving& to);
  void give_new(giving& to);
  popped_messages finished(giving what) const;
  void finish(queue_offset offset);
  void lie_ready(queue_offset offset);
  void retry_backlogs_after(time_point now);
  void begin_at(const pulled_messages& found);

  wall_time_ms since_ = 0;
  queue_offset next_;         ///< the next message to read
  queue_offset given_end_{0}; ///< nothing behind was given out
  pop_buffer unused_;
  bool is_memory_tight_ = false;
  std::optional<time_point> backlogs_readable_at_;
  queue_history history_;
  std::map<queue_offset, delivery> open_;              ///< all that are passed and not finished
  std::set<std::pair<time_point, queue_offset>> held_; ///< those that a member has
  std::set<std::pair<time_point, queue_offset>> kept_; ///< those of a member that asks once more
  std::set<queue_offset> unread_;                      ///< visible again, and not read yet
  std::set<queue_offset> again_;                       ///< visible again, and read
  std::set<std::pair<std::uint32_t, queue_offset>> orders_; ///< of `open_`, where it is known
  std::set<queue_offset> early_; ///< finished by somebody who got them from a former leader
};

} // namespace cafmq
