#pragma once

#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// As `admin` declares it; it throws `refused`.
std::vector<site_promotion> promote_site(const cluster_questions& cluster, const std::string& site,
                                         bool is_forced);

} // namespace cafmq::administration
