#pragma once

#include <functional>
#include <string>
#include <vector>

#include "actors/rules/site_move.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

struct site_move_report {
  site_promotion outcome;
  move_loss loss{};
};

struct prepared_site_move {
  std::vector<site_move_report> expected; ///< for each broker name
  std::function<std::vector<site_move_report>()> carry_out;
};

/// Checks both sites, and changes nothing. `lowers_quorum`: to the replicas that run in the site,
/// if it would refuse sends otherwise. `cluster` must outlive the result. It throws `refused`, as
/// `carry_out` does.
prepared_site_move prepare_site_move(const cluster_questions& cluster, const std::string& site,
                                     bool is_forced, bool lowers_quorum);

/// As `admin` declares it; it throws `refused`.
std::vector<site_promotion> promote_site(const cluster_questions& cluster, const std::string& site,
                                         bool is_forced);

} // namespace cafmq::administration
