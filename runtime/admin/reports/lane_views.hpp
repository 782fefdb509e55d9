#pragma once

#include <string>
#include <vector>

#include "messages/admin/lane_report.hpp"
#include "messages/group_flow.hpp"

namespace cafmq {

const char* name_of(lane_state state);
/// Such as `5 % of region = 'eu'`.
std::string share_text(const lane_status& lane);
/// With their problems, except that of the group that is `shown`; empty without lanes.
std::string lane_table(const std::vector<lane_status>& groups, const group_name& shown);
std::string json_of(const lane_status& lane);

} // namespace cafmq
