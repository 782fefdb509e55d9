#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "actors/broker/store/clock_jumps.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "messages/replication.hpp"

namespace cafmq {

/// The committed offsets and open pops of all groups.
class consumer_positions {
public:
  /// Nothing is known, so every retry counts as unread.
  consumer_positions() = default;
  explicit consumer_positions(std::vector<group_progress> groups);

  const std::vector<group_progress>& groups() const { return groups_; }
  /// 0 if the group has no offset there; nullopt if it does not exist.
  std::optional<queue_offset> committed(std::string_view group, const local_queue& queue) const;
  /// The messages that a group has popped and not acknowledged; null if there are none.
  const std::set<queue_offset>* popped(const local_queue& queue) const;

private:
  bool is_known_ = false;
  std::vector<group_progress> groups_; ///< sorted by name
  std::map<local_queue, std::set<queue_offset>> popped_;
};

/// Which records of one queue retention must keep.
struct pending_rule {
  queue_offset from; ///< none before this one
  std::function<bool(queue_offset, const queue_unit&)> holds = [](auto, const auto&) {
    return true;
  };
};

/// D23: says which records are pending: timers, delay levels, retries, open and parked
/// transactions, unacknowledged pops, dead letters within their retention, and the records from
/// which a master learns how far these are. It uses only the store and the replicated offsets, so
/// it works on a slave and without a master. Pre: the log is synced.
class pending_rules {
public:
  pending_rules(const store_contents& contents, const consumer_positions& consumers,
                const clock_jumps& clock, wall_time_ms now)
      : contents_(contents), consumers_(consumers), clock_(clock), now_(now) {}

  /// Null: nothing in the queue is pending.
  const pending_rule* of(const local_queue& queue);

private:
  std::optional<pending_rule> by_topic(const local_queue& queue) const;
  pending_rule of_timers(bool marks) const;
  pending_rule of_level(const local_queue& queue) const;
  pending_rule of_transactions(const local_queue& queue) const;
  pending_rule of_parked(const local_queue& queue) const;
  pending_rule of_dead_letters() const;

  const store_contents& contents_;
  const consumer_positions& consumers_;
  const clock_jumps& clock_;
  wall_time_ms now_;
  std::map<local_queue, std::optional<pending_rule>> rules_;
};

} // namespace cafmq
