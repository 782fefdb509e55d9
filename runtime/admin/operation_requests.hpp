#pragma once

#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

// As the functions of `admin` for settings and draining.

changed_replicas change_settings_on(const cluster_questions& cluster, const change_settings& wanted,
                                    const broker_choice& where, const std::string& address = {});
broker_name begin_drain(const cluster_questions& cluster, const broker_name& broker,
                        const broker_name& target);
drain_status drain_progress(const cluster_questions& cluster, const broker_name& broker);
done cancel_drain(const cluster_questions& cluster, const broker_name& broker);

} // namespace cafmq::administration
