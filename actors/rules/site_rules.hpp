#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/sites.hpp"

// Which of two sites is active (decision 0042).

namespace cafmq {

/// Master epochs of a generation lie above this number, and above all of earlier generations. So
/// the controllers of two sites never give out the same one.
std::int64_t epoch_floor(std::int64_t generation);
std::int64_t generation_of(std::int64_t epoch);

/// A replica reports several times a second, so an older report is that of a stopped one.
inline constexpr std::int64_t site_silence_ms = 3'000;
inline bool is_running(const site_replica& one) { return one.silent_ms < site_silence_ms; }

/// The same report, so much later.
site_replica aged(site_replica one, std::chrono::steady_clock::duration by);

/// The lag of a learner that reports no more keeps growing. -1: it has copied nothing.
std::int64_t lag_ms_of(const site_replica& learner);

/// How far one of these learners has the log of `generation`.
log_position copied_by(const std::vector<site_replica>& learners, std::int64_t generation);

inline site_role with_choice(site_role role, wall_time_ms time) {
  role.chosen_at = time;
  return role;
}

/// Both of its problems in one text.
std::string problems_of(const site_replica& one);

/// What is known of both sites, seen from one.
struct site_view {
  std::vector<site_replica> own;
  std::vector<site_replica> other;
};

/// The time for a new choice: `now`, unless a known one is not earlier.
wall_time_ms next_choice(const site_replica& self, const site_view& sites, wall_time_ms now);
/// Whether the other site serves this broker name, and was chosen after this one.
bool is_overruled(const site_replica& self, const site_view& sites);

/// Whether this site has lost all its stores of a broker name, and the other one has a copy. It
/// must not begin an empty log then, unless an operator has chosen it since.
bool is_wiped(const site_replica& self, const site_view& sites);
/// Whether this site's stores of a broker name are empty, and those of the other site are unknown.
bool may_be_wiped(const site_replica& self, const site_view& sites);

struct newest_move {
  std::int64_t generation = 0;
  bool is_to_own_site = false;
};
/// If both sites claim the newest generation, or none does, it is not to the own site.
newest_move newest_move_in(const site_view& sites);

/// Whether these replicas of one site say that it is the standby. False without two sites.
bool is_standby(const std::vector<site_replica>& site);

/// The same from a listing of all names, also while no replica runs.
inline bool is_standby_listing(const site_listing& all) {
  return is_standby(all.replicas) || !all.standby_site.empty();
}

/// The running master of this name that a learner of `generation` follows; null: there is none.
const site_replica* master_in(const std::vector<site_replica>& site, const broker_name& broker,
                              std::int64_t generation = 0);

/// The former master whose log the learners of `generation` need before they take over, as long as
/// its site has elected no other one. Null: there is none.
const site_replica* handover_in(const std::vector<site_replica>& other, const broker_name& broker,
                                std::int64_t generation);
/// Replicas that could still be elected in the place of this former master.
std::vector<std::int64_t> still_electable(const site_replica& former,
                                          const std::vector<site_replica>& site);

/// What a replica does about its role.
struct site_step {
  enum class kind : std::uint8_t {
    stay,
    adopt,     ///< `role` at once
    hand_over, ///< a master stands down, and then adopts `role`
    take_over, ///< a learner has the whole log: it fetches the users, and then adopts `role`
    record,    ///< `role` differs only in `chosen_at`
  };
  kind what = kind::stay;
  site_role role{};
};
/// `has_copied`: a learner's log is a copy of that of `handover_in`, up to its own end.
site_step next_step(const site_replica& self, const site_view& sites, bool has_copied);

} // namespace cafmq
