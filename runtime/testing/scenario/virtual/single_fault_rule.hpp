#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "messages/controlling.hpp"
#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Keeps a strict scenario to one faulty replica per broker name. A replica is faulty from its
/// first fault until its faults have ended, all replicas are in sync again, and it has all records
/// back. Only the run shows when that is, so steps are admitted one by one. Other scenarios admit
/// every step.
///
/// Besides, one replica per broker name may have a wrong clock.
///
/// In a liveness scenario, only a replica whose disk has lost data must recover first. After other
/// faults the next machine may fail at once.
class single_fault_rule {
public:
  /// `cluster` and `of` must outlive it.
  single_fault_rule(simulation::simulated_cluster& cluster, const story& of)
      : cluster_(cluster), story_(of) {}

  /// Call it before the step. Returns why the step must be left out; empty: it may be done.
  std::string admit(const step& what);
  /// A controller has announced the in-sync replicas of a broker name.
  void announced(const reign& now);
  void starts(const std::string& process);
  /// It fetches from a master.
  void replicates(const std::string& replica);

private:
  std::vector<std::string> victims_of(const step& what) const;
  std::string admit_clock(const step& what);
  std::string objection(const step& what, const std::string& victim);
  void note(const step& what, const std::string& victim);
  void end_faults(const step& what);
  bool has_recovered(const std::string& broker);
  bool is_in_sync(const std::string& replica) const;

  simulation::simulated_cluster& cluster_;
  const story& story_;
  std::map<std::string, std::vector<std::int64_t>> in_sync_; ///< by broker name
  std::map<std::string, std::string> faulty_; ///< by broker name: a replica, or the whole network
  std::multimap<std::string, step> lasting_;  ///< by broker name: faults of links and disks
  std::map<std::string, std::int64_t> required_ends_; ///< by replica whose disk a step has changed
  std::map<std::string, std::chrono::milliseconds> clock_errors_; ///< by replica
  /// By replica: when it first followed or was elected since its start.
  std::map<std::string, caf::actor_clock::time_point> rejoined_;
  std::set<std::string> awaits_damage_; ///< which comes with their next start
};

} // namespace cafmq::scenario
