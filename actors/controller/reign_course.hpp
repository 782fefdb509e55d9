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

#include "actors/controller/reign_register.hpp"
#include "actors/rules/quorum.hpp"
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

  struct rules {
    milliseconds lease{2'000};
    bool may_elect_unclean = false;    ///< one that is not in sync, when nobody else is left
    std::int32_t initial_replicas = 1; ///< that must run before a broker name's first election
  };

  reign_course(const reign_register& agreed, rules by) : agreed_(agreed), rules_(by) {}

  /// Controllers without state cannot know which epochs absent replicas have. So the first epoch of
  /// a broker name is at least the seconds since 2024: unrelated logs then share none.
  void set_wall_time(wall_time_ms now);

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
  /// Forgets the replicas that are neither running nor in sync. nullopt: there are none.
  std::optional<replica_record> without_stopped(const broker_name& broker, time_point now);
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

  /// It is in sync, and has lost nothing since it was added.
  static bool is_intact(const registered_reign& agreed, const report_member& one);

private:
  struct member_state {
    report_member report;
    time_point heard;
    time_point since; ///< heard first in this life
    replica_standing standing;
    replica_condition condition;
    bool is_lost = false;
    std::optional<time_point> outreached_since{}; ///< as in `is_outreached`

    /// Its report says how the log was after `moment`, however long it was on its way.
    bool has_said(time_point moment) const {
      return report.log_seen >= moment.time_since_epoch().count();
    }
  };
  /// A replica is about to replace a master that may be alive.
  struct pending_takeover {
    std::int64_t member = 0;
    time_point since;
    bool is_forced = false; ///< by an operator; else the master has no messages
  };
  struct name_state {
    std::map<std::int64_t, member_state> members;
    time_point first_heard;
    time_point master_heard; ///< in this reign: when its master got it, or was heard of last
    std::optional<pending_takeover> takeover{};
    /// Were in sync at an ordinary asynchronous failover, so their successor may lack even all of
    /// their messages.
    std::set<std::int64_t> succeeded{};
    std::int64_t lossless_epoch = 0; ///< of the last one whose master had all that was confirmed
    /// While it is of the agreed epoch, only a new epoch lets replicas follow again.
    epoch_fence fence{};
    std::optional<time_point> faulty_since{}; ///< the master has reported a fault since
    /// The leader may share the faulty disk. A write now shows that before the election needs one.
    bool needs_record = false;
    std::optional<time_point> promoted_at{}; ///< when its site's new generation was first reported
  };
  /// Whether a new master is known to have every acknowledged record. The replica set of a quorum
  /// stays in force only then.
  enum class has_all : std::uint8_t { perhaps, certainly };

  /// The epoch floor of a site generation that has had no master yet; 0: there is none.
  static std::int64_t new_generation(const registered_reign* former, const name_state& name);
  std::optional<begin_reign> generation_epoch(const registered_reign* former, name_state& name,
                                              std::int64_t floor, time_point now) const;
  static replica_set set_of(const registered_reign& agreed) {
    return {agreed.reign.in_sync, agreed.quorum};
  }
  /// A replica that is not in sync and has another log than the recorded one.
  bool is_unrelated(const member_state& one) const;
  const member_state* longest_related(const name_state& name, time_point now) const;
  const member_state* or_longer(const member_state* winner, const name_state& name,
                                time_point now) const;

  /// It reports four times in a lease.
  bool lives(const member_state& one, time_point now) const {
    return !one.is_lost && now - one.heard < rules_.lease / 2;
  }
  /// A log is longer when it was written in a later epoch, then by its end.
  static bool is_longer(const report_member& one, const report_member& other);
  milliseconds lease_margin() const;
  const member_state* best_after_cut(const registered_reign& former, const name_state& name,
                                     time_point now) const;
  /// Null: who could be the master without a loss is not there.
  const member_state* successor(const registered_reign& former, const name_state& name,
                                time_point now) const;
  bool has_ended(const registered_reign& agreed, const name_state& name, time_point now) const;
  bool is_vacant(const registered_reign& agreed, const name_state& name, time_point now) const;
  const member_state* best(const registered_reign* in_sync_of, const name_state& name,
                           time_point now) const;
  std::optional<begin_reign> first_reign(const name_state& name, time_point now) const;
  std::optional<begin_reign> next_reign(const registered_reign& former, name_state& name,
                                        time_point now);
  static void keep_in_sync(const registered_reign& former, const name_state& name,
                           registered_reign& next);
  begin_reign reign_of(const member_state& master, const registered_reign* former,
                       const name_state& name, has_all complete = has_all::perhaps) const;

  // replica_voting.cpp
  const member_state* running_master(const registered_reign& agreed, const name_state& name,
                                     time_point now) const;
  /// Adds the fault `unreachable` to a report, if it has held since an earlier one.
  void compare_reach(member_state& one, const name_state& name, time_point now) const;
  /// Those that could vote, with their logs as last reported.
  std::vector<vote> voters(const registered_reign& agreed, const name_state& name,
                           time_point now) const;
  bool can_vote(const registered_reign& agreed, const name_state& name, time_point now) const;
  void open_fence(const registered_reign& agreed, name_state& name, time_point now);
  /// Asks for votes, and returns who is electable by those that have come.
  std::vector<std::int64_t> count_votes(const registered_reign& agreed, name_state& name,
                                        time_point now);
  /// Null if `ids` is empty.
  static const member_state* fittest(const std::vector<std::int64_t>& ids, const name_state& name);
  /// The replicas that could be elected, and would do better than a master that has a fault.
  std::vector<std::int64_t> replacements(const registered_reign& agreed, const name_state& name,
                                         time_point now) const;
  std::optional<begin_reign> replacing_epoch(const registered_reign& former,
                                             std::vector<std::int64_t> candidates, name_state& name,
                                             time_point now);
  std::optional<begin_reign> voted_epoch(const registered_reign& former, name_state& name,
                                         time_point now);

  // replica_takeover.cpp
  /// Before the first reign: replicas that are not running, and that the others have known or that
  /// have reported a longer log.
  std::vector<std::string> unheard_peers(const name_state& name, time_point now) const;
  /// Before the first reign: how many more replicas must run. Empty stores know no peers.
  std::int64_t absent_replicas(const name_state& name, time_point now) const;
  /// The in-sync replicas that are not running, if all running ones may have old copies of their
  /// stores. If the best one is known to have, also those that were not in sync.
  std::vector<std::string> unheard_in_sync(const registered_reign& former, const name_state& name,
                                           time_point now) const;
  /// Empty if the election does not wait for either.
  std::string waiting_problem(const broker_name& broker, const name_state& name,
                              time_point now) const;
  const member_state* fuller_than_empty_master(const registered_reign& agreed,
                                               const name_state& name, time_point now) const;
  std::optional<begin_reign> takeover_epoch(const broker_name& broker, name_state& name,
                                            time_point now);

  const reign_register& agreed_;
  rules rules_;
  time_point began_{};
  time_point ran_{};             ///< the last `note_running`
  std::int64_t used_epochs_ = 0; ///< earlier controllers may have given out this many
  std::map<broker_name, name_state> names_;
  std::set<broker_name> under_way_;
  std::set<broker_name> changed_; ///< since `take_changed`
};

} // namespace cafmq
