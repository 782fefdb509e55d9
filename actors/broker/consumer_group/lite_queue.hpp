#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/consumer_group/delivery_queue.hpp"
#include "actors/broker/consumer_group/lite_barriers.hpp"
#include "messages/codec/record.hpp"
#include "messages/queue_bounds.hpp"

namespace cafmq {

/// A lite group's progress in one queue of the parent topic. It scans the queue once, and keeps a
/// backlog for each lite topic with unfinished messages. A lite topic without one is finished up to
/// the scan position, so it costs nothing. The first message of a backlog enters the table when
/// a subscriber waits for it.
///
/// It is saved as several `pop_progress`, under `lite_progress_key`:
///
///   name   next                    since                     saved_at              open
///   empty  the scan position       as for other pops         as for other pops     -
///   other  first message not yet   the offset behind its     store time of its     the message
///          given out, or before    newest message            newest message        that is out
///
/// So a union of two replicas' entries, with the higher values of both, loses no message.
class lite_queue final : public delivery_queue {
public:
  /// Of a lite topic. Null: it has none.
  using subscribers_of = std::function<const std::set<client_id>*(std::string_view)>;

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

  /// Says who waits. Call it before `give` and `next_again`, whenever anything has changed. A lite
  /// topic without a subscriber is left out from now on, until `resume`.
  void offer(const subscribers_of& subscribers, const std::set<client_id>& waiting);
  void resume(std::string_view name);
  bool has_room_for(std::size_t backlogs) const;
  /// Pre: `request.start` is not `last`.
  void seek(const std::string& name, const local_lite_sync& request, const queue_bounds& bounds,
            wall_time_ms wall);

  // -- barriers -----------------------------------------------------------------------------------

  /// A message behind one is offered when its lite topic has none left from before it.
  lite_barriers& barriers() { return barriers_; }
  /// The lite topics with unfinished messages before `end`, by `key_number`. nullopt: unknown.
  std::optional<std::set<std::uint32_t>> unfinished_before(queue_offset end) const;

  // -- reading ------------------------------------------------------------------------------------

  std::optional<read_range> next_new() const override;
  std::optional<read_range> next_again() const override;
  void take_again(const read_range& asked, const pulled_messages& found, time_point now) override;
  std::int64_t read_mark() const override { return reads_; }
  void drop_unused() override;
  void drop_blocked() override { drop_cache(); }
  queue_offset scanned() const { return next_; }
  /// The scan waits for a backlog to end.
  bool is_full() const { return is_blocked_ && !has_room_for(1); }

  // -- upkeep -------------------------------------------------------------------------------------

  /// Drops the cache, the messages before `first`, and the backlogs whose newest message is older
  /// than `idle_before`. False: the progress is the same.
  bool trim(queue_offset first, wall_time_ms idle_before);
  void skip_time(std::chrono::milliseconds skip, time_point now) { open_.skip_time(skip, now); }
  /// The oldest unfinished message of all lite topics.
  queue_offset committed() const override;
  void save(std::vector<pop_progress>& to, time_point now, wall_time_ms wall) const;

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

  void add_new(const pulled_messages& found, time_point now) override;
  void begin_at(const pulled_messages& found) override;
  std::size_t buffered_bytes() const override { return cached_bytes_; }
  bool can_fill(const response& to) const override;
  void fill(response& to) override;
  bool has_passed(queue_offset offset, bool is_own) const override;
  void note_released(const delivery_table::offsets& messages) override;

  void load(std::string_view name, const pop_progress& saved, queue_offset committed,
            queue_offset end, time_point now, wall_time_ms wall);
  void cache(const pulled_messages& found);
  void drop_cache() {
    cache_.clear();
    cached_bytes_ = 0;
  }
  void take_searched(const read_range& asked, const pulled_messages& found);

  bool is_out(const backlog& one) const {
    return !one.pending.empty() && open_.is_hidden(one.pending.front());
  }
  void admit_first(entry known);
  void forget_delivery(entry known);
  /// After each change of a backlog; it may remove it. Returns the next one.
  entry update(entry known);

  local_queue queue_;
  bool is_blocked_ = false;
  backlog_map backlogs_;
  lite_barriers barriers_;
  std::set<std::string_view> ready_;                  ///< that may have a message for a subscriber
  std::map<queue_offset, std::string_view> admitted_; ///< the lite topics of the table's messages
  std::map<queue_offset, pulled_record> cache_;
  std::size_t cached_bytes_ = 0;
  std::int64_t reads_ = 0;
  std::uint32_t rereads_ = 0;
  std::uint32_t searches_ = 0;

  // As of the last `offer`.
  std::set<queue_offset> awaited_;
  std::map<std::string, std::set<queue_offset>, std::less<>> offers_; ///< by member
  std::vector<queue_offset> gaps_;
};

} // namespace cafmq
