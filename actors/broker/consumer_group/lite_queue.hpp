#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/broker/consumer_group/delivery_table.hpp"
#include "messages/codec/record.hpp"
#include "messages/lite.hpp"
#include "messages/replication.hpp"

namespace cafmq {

/// A lite group's progress in one queue of the parent topic. It scans the queue once, and keeps a
/// backlog for each lite topic with unfinished messages. A lite topic without one is finished up to
/// the scan position, so it costs nothing. Only the first message of a backlog is given out, and
/// is then in the `delivery_table`.
///
/// It is saved as several `pop_progress`, under `lite_progress_key`:
///
///   name   next                    since                     saved_at              open
///   empty  the scan position       as for other pops         as for other pops     -
///   other  first message not yet   the offset behind its     store time of its     the message
///          given out, or before    newest message            newest message        that is out
///
/// So a union of two replicas' entries, with the higher values of both, loses no message.
class lite_queue {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// Views of names in this object. They are valid until a function adds or finishes messages.
  using names = std::vector<std::string_view>;

  /// The scan waits while there are this many backlogs (RocketMQ: maxLmqConsumeQueueNum).
  static constexpr std::size_t backlogs_max = 20'000;
  /// Offsets that a backlog holds. Later messages are searched for when these are finished.
  static constexpr std::size_t indexed_max = 256;

  /// `begin`: the group's offset, or its start. `saved` counts where it agrees with that. `end`: of
  /// the queue. `now` and `wall` are the same moment.
  lite_queue(const pop_progress& begin, const std::vector<pop_progress>& saved, queue_offset end,
             time_point now, wall_time_ms wall);
  // A copy would hold views of the original's names.
  lite_queue(lite_queue&&) = default;
  lite_queue& operator=(lite_queue&&) = default;

  // -- subscribers --------------------------------------------------------------------------------

  /// Lite topics that have a backlog and no message out, oldest first. One without a subscriber is
  /// left out from now on, until `resume`.
  names ready(const std::function<bool(std::string_view)>& has_subscriber);
  void resume(std::string_view name);
  bool has_room_for(std::size_t backlogs) const;
  /// Pre: `request.start` is not `last`.
  void seek(const std::string& name, const sync_lite_topics& request, const queue_bounds& bounds,
            wall_time_ms wall);

  // -- reading ------------------------------------------------------------------------------------

  enum class reading : std::uint8_t {
    scan,   ///< messages that are new to the group
    fetch,  ///< first messages of backlogs, whose records are not cached
    search, ///< for backlogs whose offsets are used up
  };
  struct range {
    queue_offset from;
    std::int32_t count = 0;
  };
  /// `offered`: those of `ready` that a member waits for.
  std::optional<range> next_read(reading kind, const names& offered);
  /// False: it has brought no progress.
  bool take(reading kind, const range& asked, const pulled_messages& found);
  std::size_t cached_bytes() const { return cached_bytes_; }
  /// The messages are fetched again when they are needed.
  void drop_cache() {
    cache_.clear();
    cached_bytes_ = 0;
  }
  queue_offset scanned() const { return next_; }
  /// The scan waits for a backlog to end.
  bool is_full() const { return is_blocked_ && !has_room_for(1); }

  // -- deliveries ---------------------------------------------------------------------------------

  void repeat(std::uint32_t attempt) { note_visible(open_.repeat(attempt)); }
  void reclaim(std::uint32_t holder, const std::set<queue_offset>& except) {
    note_visible(open_.reclaim(holder, except));
  }
  popped_messages give(const names& offered, const pop_messages& wanted, time_point now);
  /// Messages that have used up their deliveries or are hopeless, one in each result.
  std::vector<popped_messages> give_dead(const names& offered, std::int32_t deliveries_max,
                                         time_point now);
  /// False: the message is finished, or somebody else has it by now.
  bool settle(const pop_receipt& receipt, pop_outcome outcome, std::chrono::milliseconds after,
              time_point now);
  /// As in `popped_queue`.
  bool is_finished(const pop_receipt& receipt, bool is_own) const;
  /// Messages whose invisible time is over come again.
  void expire(time_point now) { note_visible(open_.expire(now)); }
  std::optional<time_point> next_expiry() const { return open_.next_expiry(); }

  // -- upkeep -------------------------------------------------------------------------------------

  /// Drops the cache, the messages before `first`, and the backlogs whose newest message is older
  /// than `idle_before`. False: the progress is the same.
  bool trim(queue_offset first, wall_time_ms idle_before);
  /// The oldest unfinished message of all lite topics.
  queue_offset committed() const;
  void save(std::vector<pop_progress>& to, time_point now, wall_time_ms wall) const;
  const queue_history& history() const { return history_; }

private:
  /// The unfinished messages of a lite topic: `pending`, then those in `from`..`end`.
  struct backlog {
    std::vector<queue_offset> pending;
    queue_offset from;
    queue_offset end;
    wall_time_ms newest = 0;
    bool is_wanted = true;
    // What a seek asks of the search. These are not saved.
    queue_offset tail_end;
    std::size_t tail = 0; ///< of the messages before `tail_end`, only the last ones count
    wall_time_ms not_before = 0;

    bool has_gap() const { return from < end; }
    bool is_empty() const { return pending.empty() && !has_gap(); }
    bool needs_search() const { return has_gap() && (pending.empty() || from < tail_end); }
    queue_offset oldest() const { return pending.empty() ? from : pending.front(); }
    /// Notes its next message. False: there is no room.
    bool add(const record_view& record);
  };
  using backlog_map = std::map<std::string, backlog, std::less<>>;
  using entry = backlog_map::iterator;

  struct cached_record {
    byte_block block;
    std::span<const std::uint8_t> bytes; ///< within `block`
  };

  void load(std::string_view name, const pop_progress& saved, queue_offset committed,
            queue_offset end, time_point now, wall_time_ms wall);
  std::optional<range> next_fetch(const names& offered) const;
  std::optional<range> next_search(const names& offered);
  void cache(const pulled_messages& found);
  void take_scanned(const pulled_messages& found);
  void take_fetched(const range& asked, const pulled_messages& found);
  void take_searched(const range& asked, const pulled_messages& found);
  void restart_at(queue_offset next);

  bool is_out(const backlog& one) const {
    return !one.pending.empty() && open_.is_hidden(one.pending.front());
  }
  popped_messages give(const names& offered, delivery_table::response to);
  void note_visible(const delivery_table::offsets& messages);
  void forget_delivery(entry known);
  void drop_first(entry known);
  /// After each change of a backlog; it may remove it. Returns the next one.
  entry update(entry known);

  local_queue queue_;
  wall_time_ms since_ = 0;
  queue_offset next_; ///< the scan position
  bool is_blocked_ = false;
  queue_history history_;
  backlog_map backlogs_;
  std::set<std::string_view> ready_;
  delivery_table open_;
  std::map<queue_offset, std::string_view> delivered_; ///< the lite topics of its messages
  std::map<queue_offset, cached_record> cache_;
  std::size_t cached_bytes_ = 0;
  std::uint32_t searches_ = 0;
};

} // namespace cafmq
