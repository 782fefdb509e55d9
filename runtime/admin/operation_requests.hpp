#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

// As the functions of `admin` for settings.

changed_replicas change_settings_on(const cluster_questions& cluster, const change_settings& wanted,
                                    const broker_choice& where, const std::string& address = {});

} // namespace cafmq::administration
