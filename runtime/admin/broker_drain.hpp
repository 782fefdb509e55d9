#pragma once

#include <functional>
#include <optional>

#include "runtime/admin/cluster_questions.hpp"

// The operator's side of a drain. The broker moves the messages itself. Each function throws
// `refused`, and can be repeated.

namespace cafmq::administration {

/// The broker that would take over. `wanted`: empty for that of a running drain, or else any.
broker_name drain_target(const cluster_questions& cluster, const broker_name& broker,
                         const broker_name& wanted);

// As `admin` declares them.
broker_name begin_drain(const cluster_questions& cluster, const broker_name& broker,
                        const broker_name& target);
drain_status drain_progress(const cluster_questions& cluster, const broker_name& broker);
done cancel_drain(const cluster_questions& cluster, const broker_name& broker);

/// What a cancellation sends to each replica.
change_settings drain_cancellation();
/// As `cancel_drain`, but returns what is left to do for offline replicas.
std::optional<failure> cancel_drain_where_running(const cluster_questions& cluster,
                                                  const broker_name& broker);

/// Those of a running replica.
broker_settings settings_of_broker(const cluster_questions& cluster, const broker_name& broker);

/// A drained broker with its own name in retiredBrokers leaves the layouts of its topics although
/// it has unread messages.
bool has_dropped_unread(const broker_settings& settings, const broker_name& broker);
/// The drain is settled again when the other brokers have stored the new layouts.
void drop_unread(const cluster_questions& cluster, const broker_name& broker);

/// Looks at the drain until `is_enough`, which may also throw. While the broker name has no master,
/// the status has only a problem.
drain_status await_drain(const cluster_questions& cluster, const broker_name& broker,
                         const std::function<bool(const drain_status&)>& is_enough);

} // namespace cafmq::administration
