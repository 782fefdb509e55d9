#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/console/pages.hpp"

namespace cafmq::web {

/// What a dialog's change is planned with. It lives until the change has been applied.
struct change_context {
  page_ground& ground;
  const client& connection; ///< as the user who is logged in
  admin& cluster;           ///< likewise
  const page_request& form; ///< its fields are those of the dialog

  // nullopt: the field is empty or missing, so the user has not named it. These throw page_refused.
  std::optional<std::string> text(const std::string& name) const;
  std::optional<std::int64_t> number(const std::string& name, std::int64_t min = 0,
                                     std::int64_t max = INT64_MAX) const;
  std::optional<std::int32_t> small_number(const std::string& name, std::int32_t min = 0,
                                           std::int32_t max = INT32_MAX) const;
  std::optional<bool> flag(const std::string& name) const;
  /// From the fields `cluster` and `broker`.
  broker_choice brokers() const;
};

/// A change that dialogs can ask for: POST /api/plan shows its plan, and /api/apply applies it.
struct console_change {
  const char* name; ///< `change` of the dialog: "topic-delete"
  planned_change (*plan)(const change_context&);
};

// Each has a file of its name, here and in page/.
std::vector<console_change> topic_changes();
std::vector<console_change> group_changes();
std::vector<console_change> send_changes();
std::vector<console_change> cluster_changes();
std::vector<console_change> access_changes();
std::vector<console_change> drain_changes();
std::vector<console_change> timer_changes();
std::vector<console_change> delivery_changes();

} // namespace cafmq::web
