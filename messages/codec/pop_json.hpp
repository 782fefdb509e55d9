#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "messages/group_progress.hpp"

// A group's entry in the popTable of config/consumerOffset.json.

namespace cafmq {

nlohmann::json popped_json(const std::vector<pop_progress>& queues);
/// Throws `shape_fault`.
std::vector<pop_progress> popped_of(const std::string& group, const nlohmann::json& queues);

} // namespace cafmq
