#pragma once

#include <cstdint>
#include <string>

#include "runtime/admin/admin.hpp"
#include "runtime/admin/changes/change_plan.hpp"

namespace cafmq {

struct drain_request {
  broker_name broker;
  broker_name target{}; ///< empty: that of a running drain, or else any other broker
  bool drops_unread = false;
};

/// How far an applied plan has come.
struct drain_start {
  bool has_dropped = false; ///< the unread messages
  bool can_stop = false;
};

/// Starts the drain, or leaves it running. Unread messages are dropped only once nothing else is
/// left, so that needs a further plan if it is not so yet.
planned_change plan_drain(admin& cluster, const drain_request& request,
                          drain_start* reached = nullptr);
planned_change plan_drain_cancellation(admin& cluster, const broker_name& broker);

/// Counted once per group.
std::int64_t unread_of(const drain_status& status);

// The state of a drain, for people and for --json.
std::string drain_lines(const broker_name& broker, const drain_status& status, bool can_stop);
std::string drain_json(const broker_name& broker, const drain_status& status, bool can_stop);

} // namespace cafmq
