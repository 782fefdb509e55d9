#pragma once

#include <cstdint>
#include <optional>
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

struct promotion_preview {
  std::string address;          ///< of the successor
  bool is_master = false;       ///< it leads already
  std::optional<reign> current; ///< as the controllers know it
};
/// Refuses what `promote` or `force_promote` would refuse in the present state.
promotion_preview preview_promotion(const cluster_questions& cluster, const broker_name& name,
                                    std::int64_t member, bool is_forced,
                                    const std::string& address);
/// Nothing cancels a switchover when the wait for it ends: by a timeout, by a new controller
/// leader, or with the connection.
bool leaves_master_change_open(errc code);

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

struct controller_set_preview {
  controller_handle leader;
  controller_set now;
  std::vector<std::string> before, after; ///< addresses
};
/// Refuses what `change_controller_set` would refuse before it asks for the change.
controller_set_preview preview_controller_set(const cluster_questions& cluster,
                                              const std::vector<std::string>& added,
                                              const std::vector<std::string>& removed);

/// The controllers forget a broker name of which no replica is registered, and else its stopped
/// replicas. With an `address`, they forget only that one. Returns what they have forgotten.
std::vector<known_replica> forget_at_controllers(const cluster_questions& cluster,
                                                 const broker_name& name,
                                                 const std::string& address);
/// The same without the change.
std::vector<known_replica> forgettable_at_controllers(const cluster_questions& cluster,
                                                      const broker_name& name,
                                                      const std::string& address);

} // namespace cafmq::administration
