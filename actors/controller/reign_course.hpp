#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/controller/election.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

/// What the leading controller knows of the living, and what it makes of it: who keeps its office,
/// and who gets it next. Everything here is forgotten when another controller leads.
///
/// A master may acknowledge for a lease from when it sent a report. Here the lease counts from when
/// the report came in, so it is over later.
class reign_course {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using milliseconds = std::chrono::milliseconds;

  using rules = election::rules;

  reign_course(const reign_register& agreed, rules by) : agreed_(agreed), rules_(by) {}

  /// Controllers without state cannot know which epochs absent replicas have. So the first epoch of
  /// a broker name is at least the seconds since 2024: unrelated logs then share none.
  void set_wall_time(wall_time_ms now);

  void set_controllers(election::controller_count count) { controllers_ = count; }

  /// This controller leads from now on. The former one may have granted leases until now.
  void begin(time_point now);
  /// Call it with each tick and report. After a pause of this controller all waits begin again:
  /// nobody could be heard in it.
  void note_running(time_point now);

  /// The address of a running in-sync replica whose id another process reports with another store.
  std::optional<std::string> rival_of(const report_member& report, time_point now) const;
  void hear(const report_replica& report, time_point now);
  /// The member's process has ended, or the connection to it.
  void lose(const broker_name& broker, std::int64_t member);
  /// What a member that has reported is told, once it is proved that this controller leads.
  replica_directive directive_for(const report_member& report, time_point now) const;
  /// The broker names whose replicas should get their directives at once.
  std::set<broker_name> take_changed();
  /// Those that are recorded or have reported, sorted by id.
  std::vector<known_replica> replicas(const broker_name& broker, time_point now) const;
  /// nullopt: the register is up to date.
  std::optional<replica_record> due_record(const broker_name& broker, time_point now);
  /// Forgets the replicas that are neither running nor in sync, or only the one at `address`.
  /// nullopt: there are none.
  std::optional<replica_record> without_stopped(const broker_name& broker, time_point now,
                                                const std::string& address = {});
  /// Whether some broker name has a master that is faulty, or that this leader has not heard
  /// lately.
  bool misses_master(time_point now) const;
  /// Who of those in sync is known not to live.
  std::vector<std::int64_t> gone(const broker_name& broker, time_point now) const;

  /// The reigns that have to begin now. Each counts as under way until `settle`.
  std::vector<begin_reign> due(time_point now);
  void settle(const broker_name& broker, time_point now);
  /// The orders for asynchronous masters that have a fault.
  std::vector<std::pair<broker_name, hand_over>> due_switchovers(time_point now);
  /// The reign in which `successor` follows the master, which agrees. nullopt: it is not in sync,
  /// or does not live.
  std::optional<begin_reign> succession(const broker_name& broker, std::int64_t successor,
                                        time_point now);
  bool is_in_sync(const broker_name& broker, std::int64_t member) const;
  election_description describe(const describe_election& query) const;
  /// An operator's decision: `member` begins a reign as soon as the master's lease has ended, and
  /// the others may set aside what it lacks. Errors: broker_not_exist, invalid_parameter.
  caf::error force(const broker_name& broker, std::int64_t member, time_point now);

  /// Drops what is known of the replicas of a retired broker. False: one of them may be running.
  bool forget(const broker_name& broker, time_point now);

  /// Sentences for operators.
  std::vector<std::string> problems(time_point now) const;

private:
  struct name_state : election::observations {
    /// Were in sync at an ordinary asynchronous failover, so their successor may lack even all of
    /// their messages.
    std::set<std::int64_t> succeeded{};
    std::int64_t lossless_epoch = 0; ///< of the last one whose master had all that was confirmed
    /// The leader may share the faulty disk. A write now shows that before the election needs one.
    bool needs_record = false;
    time_point position_recorded{}; ///< when `acknowledged` was last
  };

  bool lives(const election::replica& one, time_point now) const {
    return is_running(one, rules_, now);
  }
  election::facts facts_of(const broker_name& broker, const name_state& name, time_point now) const;
  /// `earlier` is its last report; null: there is none.
  bool is_older_copy(const election::replica& one, const election::replica* earlier) const;
  /// Adds the fault `unreachable` to a report, if it has held since an earlier one.
  void compare_reach(election::replica& one, const name_state& name, time_point now) const;
  void open_fence(const registered_reign& agreed, name_state& name, time_point now);
  /// Starts and ends the waits that an election measures.
  static void track_waits(const election::facts& facts, name_state& name);
  begin_reign reign_of(const election::facts& facts, const election::outcome& outcome) const;

  const reign_register& agreed_;
  rules rules_;
  election::controller_count controllers_;
  time_point began_{};
  time_point ran_{};             ///< the last `note_running`
  std::int64_t used_epochs_ = 0; ///< earlier controllers may have given out this many
  std::map<broker_name, name_state> names_;
  std::set<broker_name> under_way_;
  std::set<broker_name> changed_; ///< since `take_changed`
};

} // namespace cafmq
