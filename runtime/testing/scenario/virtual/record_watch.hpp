#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// The records of one or several replicas. Equal records are one.
struct log_contents {
  /// By position, store time and message.
  std::map<std::tuple<std::int64_t, wall_time_ms, std::string>, audit_entry> records{};
  std::set<std::int64_t> retained{}; ///< positions of those that outlived their segment
  std::int64_t begin = 0;            ///< of the log that retention has shortened most
  std::int64_t end = 0;              ///< of the longest log
};

/// Reads the brokers' disks and keeps the audit entries of a long-running scenario: which records
/// a broker removed, and which a step destroyed. It does nothing in other scenarios.
class record_watch {
public:
  /// `cluster` and `of` must outlive it.
  record_watch(simulation::simulated_cluster& cluster, const story& of,
               std::function<story_time()> now)
      : cluster_(cluster), story_(of), now_(std::move(now)) {}

  /// Call it before each start of a process.
  void starts(const std::string& process);
  void has_started(const std::string& process);
  /// A replica may truncate its log now.
  void will_copy(const std::string& process);
  /// A step will change the disk of a replica. What is missing after its next start is not noted.
  void will_change(const std::string& process);
  /// Notes the records that were removed since the last look. Call it before a clock jumps, and at
  /// the end.
  void look();
  /// Runs `change`, and notes the records of which it took the last copy.
  void around(const std::vector<std::string>& processes, const std::function<void()>& change);
  /// The same for a change that replaces a disk. Afterwards the replica, or each replica if the
  /// disk was a controller's, must catch up before a failover to it may discard records.
  void replace(const std::string& process, const std::function<void()>& change);
  /// The replica must reach the end of the longest log before a failover to it may discard records.
  void must_catch_up(const std::string& process);
  /// A replica became the master. A failover of an ASYNC_MASTER may discard what it lacks.
  void leads(const std::string& process, bool has_controllers);
  /// The controllers have named this replica as the master.
  void elects(const std::string& process);
  /// Controllers without state have elected a new, empty replica while another one had messages.
  /// Nobody could know that, so the operator has to decide.
  bool has_unrelated_logs() const { return has_unrelated_logs_; }
  /// A fixed master has given up waiting for a slave that has records which it lacks.
  bool has_late_slave() const { return has_late_slave_; }
  /// Notes what the master has expired and others still have. It may have copied and removed that
  /// between two looks.
  void ends_as_master(const std::string& process);
  /// Notes the records that other replicas have and this one lacks as destroyed.
  void discard_for(const std::string& process);

  /// The time is filled in.
  void add(audit_entry entry);
  std::vector<audit_entry> take() { return std::exchange(entries_, {}); }

private:
  void lose_set_aside(const std::string& process, const log_contents& before);
  std::vector<std::string> replicas_of(const std::string& process) const;
  void look_at(const std::string& replica);

  simulation::simulated_cluster& cluster_;
  const story& story_;
  std::function<story_time()> now_;
  std::map<std::string, std::int64_t> required_ends_; ///< by replica that was started once
  std::map<std::string, log_contents> seen_;          ///< by replica, at the last look
  std::set<std::string> changed_;                     ///< by a step, and not started since
  std::set<std::string> fixed_masters_;
  std::set<std::string> elected_; ///< broker names, by the present controllers
  std::map<std::string, caf::actor_clock::time_point> started_;
  bool has_unrelated_logs_ = false;
  bool has_late_slave_ = false;
  std::vector<audit_entry> entries_;
};

} // namespace cafmq::scenario
