#pragma once

#include <vector>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// As `admin` declares them; these throw `refused`.
std::vector<name_server_report> name_servers(const cluster_questions& cluster);
std::vector<store_finding> findings_at(const cluster_questions& cluster, const broker_info& broker);

} // namespace cafmq::administration
