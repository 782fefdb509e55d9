#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/controlling.hpp"
#include "messages/copying.hpp"

namespace cafmq {

/// Which replicas a master with controllers waits for, and what it asks the controllers to change.
///
/// An acknowledgement needs the write quorum of each replica set that the controllers may have: the
/// agreed one, and those that were proposed since. A set is proposed only when it has all earlier
/// acknowledged records. So an election finds them, whichever set it counts on.
class sync_members {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct policy {
    std::int32_t quorum = 0; ///< for a larger set; 0: wait for all members
    /// No member is dropped from a set that would then be smaller. The master acknowledges nothing
    /// while it lacks them, so they stay electable.
    std::size_t members_min = 1;
    /// `members_min` does not hold for members that are not running.
    bool drops_stopped = false;
  };

  /// This broker leads in `now_agreed`. Members that are in sync by it get `patience` to come.
  /// `quorum`: as in `replica_set`; -1: not known.
  void begin(reign now_agreed, std::int32_t quorum, std::string own_copy_id, time_point patience);
  /// The controllers tell what they have agreed on. True: it is news.
  bool learn(const reign& now_agreed, std::int32_t quorum);
  /// The controllers tell who of them does not live: nobody has patience with these.
  void miss(std::vector<std::int64_t> gone) { gone_ = {gone.begin(), gone.end()}; }
  /// The log source tells who has caught up.
  void see(copies_changed news) { copies_ = std::move(news); }

  /// The change to prepare. `required` then includes its set, and must be in force first.
  std::optional<change_in_sync> next_change(time_point now, const policy& wanted);
  /// The set has all acknowledged records, and the change is about to be sent. False: it is
  /// outdated.
  bool propose();
  /// The change was answered, will not be, or was not sent.
  void settle();

  /// The sets whose write quorums an acknowledgement needs.
  std::vector<replica_set> required() const;
  /// Their slaves, sorted, without those that stay only because of `members_min`.
  std::vector<std::int64_t> available() const;
  const reign& agreed() const { return agreed_; }

private:
  change_in_sync wanted_set(const policy& wanted) const;

  reign agreed_;
  std::int32_t quorum_ = 0;
  std::string own_copy_id_;
  time_point patience_{};
  std::set<std::int64_t> gone_;
  copies_changed copies_;
  std::vector<std::int64_t> missing_;     ///< of `agreed_`
  std::optional<change_in_sync> pending_; ///< between `next_change` and `settle`
  /// Were sent at this revision. The controllers may still accept any one of them.
  std::vector<change_in_sync> proposed_;
  /// The disks by which the members in sync are known. Empty: not known in this reign yet.
  std::vector<std::string> agreed_copy_ids_;
};

} // namespace cafmq
