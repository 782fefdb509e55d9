#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/rules/site_rules.hpp"

// What an operator's command does next to make a site the active one (decision 0042). It keeps no
// state, so it can be repeated at any point.

namespace cafmq {

/// The freshest report of each replica, sorted by site, name and id.
std::vector<site_replica> merged(const std::vector<site_listing>& listings);
site_view seen_from(const std::string& site, const std::vector<site_replica>& all);

/// A planned move begins only with a learner that is at most so far behind.
inline constexpr std::int64_t planned_lag_max_ms = 2'000;

/// What a forced move leaves behind, by the log positions that the replicas have reported.
struct move_loss {
  enum class extent : std::uint8_t {
    none,
    exact,    ///< `bytes`: the other site has stopped writing
    at_least, ///< `bytes`, and what the other site has stored since it was heard of
    diverged, ///< all that the other site has stored since the two logs parted
    all,      ///< the learners have copied nothing
  };
  extent is = extent::none;
  log_position kept{}; ///< the end of the longest log of the promoted site
  std::int64_t bytes = 0;
  std::int64_t lag_ms = -1; ///< since that log was last complete; -1: unknown
};

struct broker_move {
  enum class state : std::uint8_t {
    done,    ///< it has a master in the own site
    moving,  ///< it will have one after `orders`, if all goes well
    blocked, ///< nothing can be done now
  };
  struct order {
    std::string address;
    move_site what;
  };

  broker_name broker;
  state is = state::blocked;
  std::string awaited{}; ///< what it waits for or lacks, a sentence; empty: it is done
  std::vector<order> orders{};
  move_loss loss{}; ///< if the orders promote learners
};

/// For each broker name. `is_forced`: the learners take over with what they have.
std::vector<broker_move> plan_move(const site_view& sites, bool is_forced);
/// What a forced move tries first: a planned one that waits for any learner that still copies.
std::vector<broker_move> plan_patient_move(const site_view& sites);

/// Tells the replicas that are active already that their site is chosen again. The other site may
/// have been forced without their knowledge.
std::vector<broker_move::order> renewing_orders(const site_view& sites);

/// Takes back the handovers that no learner has completed.
struct move_rollback {
  std::vector<broker_move::order> fences;  ///< first: the learners give the handovers up
  std::vector<broker_move::order> returns; ///< then: the former masters go on
};
/// Both are empty if that could lose something, or cannot work.
move_rollback plan_rollback(const site_view& sites);
/// Without an open handover: the names that have moved return to those that have not, by a planned
/// move. Empty unless the other site can then serve all of them.
std::vector<broker_move::order> plan_return(const site_view& sites);

/// Those of its broker name that run in `site`. `master` counts only if `site` lists it.
std::int32_t running_replicas(const site_replica& master, const std::vector<site_replica>& site);

} // namespace cafmq
