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

/// Checks both sites, and gives `may_begin` what it expects for each broker name. If that returns
/// false, nothing is changed, and the expectation is returned. `lowers_quorum`: to the replicas
/// that run in the site, if it would refuse sends otherwise. It throws `refused`.
std::vector<site_move_report>
move_to_site(const cluster_questions& cluster, const std::string& site, bool is_forced,
             const std::function<bool(const std::vector<site_move_report>&)>& may_begin,
             bool lowers_quorum = false);

/// As `admin` declares it; it throws `refused`.
std::vector<site_promotion> promote_site(const cluster_questions& cluster, const std::string& site,
                                         bool is_forced);

} // namespace cafmq::administration
