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
  /// If the orders promote learners: they may lack what was confirmed in so much time before now.
  /// -1: they have copied nothing.
  std::int64_t missing_ms = 0;
};

/// For each broker name. `is_forced`: the learners take over with what they have.
std::vector<broker_move> plan_move(const site_view& sites, bool is_forced);

/// The minInSyncReplicas for a promoted site: no more than it has replicas, and else no less than
/// their files say. Pre: `master` is in `site`.
std::int32_t fitting_replicas_min(const site_replica& master,
                                  const std::vector<site_replica>& site);

} // namespace cafmq
