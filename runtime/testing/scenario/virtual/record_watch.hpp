#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/scenario/virtual/log_contents.hpp"

namespace cafmq::scenario {

/// Reads the brokers' disks and keeps the audit entries: which records a step destroyed, and which
/// a broker removed.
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
  void around(const std::vector<std::string>& processes, allowance cause,
              const std::function<void()>& change);
  /// The same for a power cut at a crash point. The records are noted at the next start.
  void will_lose_power(const std::string& process);
  /// The same for a change that replaces a disk. Afterwards the replica, or each replica if the
  /// disk was a controller's, must catch up before a failover to it may discard records.
  void replace(const std::string& process, const std::function<void()>& change);
  /// The replica must reach the end of the longest log before a failover to it may discard records.
  void must_catch_up(const std::string& process);
  /// A replica became the master. A failover of an ASYNC_MASTER may discard what it lacks.
  void leads(const std::string& process, bool has_controllers);
  /// By former master: where its log began when the next one took over.
  const std::map<std::string, log_position>& expired_by_masters() const {
    return expired_by_masters_;
  }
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
  void discard_for(const std::string& process, allowance cause);
  /// Runs `recall`. Remembers the record that it appends, and notes a second timer of the message.
  void around_recall(const std::string& message, const std::function<void()>& recall);
  /// Notes the offsets of all groups at the master of a broker name.
  void note_progress(const std::string& master);
  /// Notes the offsets that all replicas of a broker name have.
  void note_replicated_offsets(const std::string& broker);
  /// A drain merges the copies of two brokers, so only this shows that a producer made both.
  void sends(const std::string& from, const std::string& to, const send_batch& batch);
  /// The same for remoting frames.
  void sends(const std::string& from, const std::string& to, std::string_view frames);
  /// Notes if two otherwise equal logs differ in a record that is corrupt in one of them.
  void compare(const std::string& master, const std::string& slave);

  /// The time is filled in.
  void add(audit_entry entry);
  std::vector<audit_entry> take() { return std::exchange(entries_, {}); }

private:
  void lose_set_aside(const std::string& process, const log_contents& before);
  void note_destroyed(const log_contents& before, const log_contents& after, allowance cause);
  void note_expired_recalls(const log_contents& before, const log_contents& after, allowance cause);
  /// Whether it is the first master of a promoted site. Notes its records then.
  bool takes_over_site(const std::string& master);
  void note_former_master(const std::string& successor);
  void look_at(const std::string& replica);

  simulation::simulated_cluster& cluster_;
  const story& story_;
  std::function<story_time()> now_;
  std::map<std::string, std::int64_t> required_ends_;    ///< by replica that was started once
  std::map<std::string, log_contents> seen_;             ///< by replica, at the last look
  std::set<std::string> changed_;                        ///< by a step, and not started since
  std::map<std::string, log_contents> before_power_cut_; ///< by replica
  /// Recalled messages, by the broker name and the record of the recall.
  std::map<std::pair<std::string, record_key>, std::string> recalls_;
  std::map<std::string, bool> is_led_by_standby_; ///< by broker name
  std::set<std::string> damaged_;  ///< replicas that had a power cut, or a torn or corrupt log
  std::set<std::string> replaced_; ///< processes whose disk was wiped or restored
  std::set<std::string> fixed_masters_;
  std::map<std::string, std::string> masters_; ///< by broker name
  std::map<std::string, log_position> expired_by_masters_;
  std::set<std::string> elected_; ///< broker names, by the present controllers
  std::map<std::string, caf::actor_clock::time_point> started_;
  bool has_unrelated_logs_ = false;
  bool has_late_slave_ = false;
  std::vector<audit_entry> entries_;
};

} // namespace cafmq::scenario
