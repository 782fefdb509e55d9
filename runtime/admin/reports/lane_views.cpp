#include "runtime/admin/reports/lane_views.hpp"

#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

const char* name_of(lane_state state) {
  switch (state) {
    case lane_state::parent: return "parent";
    case lane_state::open: return "open";
    case lane_state::closed: return "closed";
    case lane_state::absent: return "absent";
    case lane_state::handing_over: break;
  }
  return "handing over";
}

std::string share_text(const lane_status& lane) {
  if (lane.state == lane_state::parent) return "the rest";
  if (lane.state != lane_state::open) return "nothing";
  return std::to_string(lane.percent) + " %"
         + (lane.filter.empty() ? "" : " of " + printable_line(lane.filter));
}

std::string lane_table(const std::vector<lane_status>& groups, const group_name& shown) {
  text_table table{{"group", "state", "members", "received/min", "failed/min", "lag", "gets"}};
  std::string problems;
  for (const auto& one : groups) {
    table.add({one.group.value, name_of(one.state), std::to_string(one.members),
               grouped(one.delivered.minute), grouped(one.failed.minute), grouped(one.lag),
               share_text(one)});
    if (!one.problem.empty() && one.group != shown)
      problems += "! " + one.group.value + ": " + printable_line(one.problem) + "\n";
  }
  return table.empty() ? "" : table.render() + problems + "\n";
}

std::string json_of(const lane_status& lane) {
  return json_line{}
    .text("group", lane.group.value)
    .text("parent", lane.parent.value)
    .text("state", name_of(lane.state))
    .text("filter", lane.filter)
    .number("percent", lane.percent)
    .text("share", share_text(lane))
    .number("absenceMs", lane.absence_ms)
    .number("memberCount", lane.members)
    .number("lag", lane.lag)
    .number("receivedLastMinute", lane.delivered.minute)
    .number("failedLastMinute", lane.failed.minute)
    .number("handedOver", lane.handed_over)
    .text("problem", lane.problem)
    .str();
}

} // namespace cafmq
