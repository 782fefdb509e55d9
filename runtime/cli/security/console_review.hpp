#pragma once

#include <string>
#include <vector>

#include "config/client_config.hpp"
#include "runtime/admin/reports/checkup.hpp"

namespace cafmq::program {

/// The users of a console's file that the cluster has with another password, or has disabled.
/// Nothing, if the file cannot be read.
std::vector<symptom> review_console_users(const std::string& file, const client_config& cluster);

} // namespace cafmq::program
