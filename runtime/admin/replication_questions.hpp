#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/producing.hpp"
#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

enum class promoted_for : std::uint8_t { choice, restart };

/// As `admin` declares them; these throw `refused`.
std::vector<controller_report> controllers(const cluster_questions& cluster,
                                           const std::vector<std::string>& addresses);
promotion promote(const cluster_questions& cluster, const broker_name& name, std::int64_t member,
                  promoted_for reason);
promotion force_promote(const cluster_questions& cluster, const broker_name& name,
                        std::int64_t member, const std::string& address);
done send_again(const cluster_questions& cluster, send_batch message, const broker_name& broker);

caf::expected<replica_listing> replicas_at(const cluster_questions& cluster,
                                           const std::string& leader);

/// As `admin` declares it. Name servers forget a broker name that has stopped cleanly, and its
/// controllers do not.
std::vector<unreachable_broker> absent_masters(const cluster_questions& cluster,
                                               const broker_choice& where);

/// As `admin::change_controllers`.
controller_set change_controller_set(const cluster_questions& cluster,
                                     const std::vector<std::string>& added,
                                     const std::vector<std::string>& removed);

/// The controllers forget a broker name of which no replica is registered, and else its stopped
/// replicas. Returns the address of its last master, or of such a replica; nullopt: no controller
/// that responds has anything to forget.
std::optional<std::string> forget_at_controllers(const cluster_questions& cluster,
                                                 const broker_name& name);

} // namespace cafmq::administration
