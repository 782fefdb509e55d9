#pragma once

#include <string>
#include <vector>

#include "messages/sites.hpp"
#include "runtime/admin/reports/checkup.hpp"

namespace cafmq {

/// A learner that is further behind needs an operator.
inline constexpr std::int64_t learner_lag_max_ms = 10'000;

/// What is wrong with these learners, each by itself.
std::vector<symptom> examine_learners(const std::vector<site_replica>& replicas);
/// The same, and what is wrong between the two sites.
std::vector<symptom> examine_sites(const std::vector<site_replica>& replicas);

/// Rows of four cells: each site with its role, and each learner with its lag.
std::vector<std::vector<std::string>> site_rows(const std::vector<site_replica>& replicas);

std::string json_of(const site_replica& replica);

} // namespace cafmq
