#include <algorithm>

#include "actors/rules/group_rules.hpp"
#include "actors/rules/lane_family.hpp"
#include "messages/admin/group_description.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/operation_requests.hpp"

namespace cafmq::administration {

namespace {

caf::expected<lane_report> lanes_at(const cluster_questions& cluster, const broker_info& broker,
                                    const group_name& group) {
  return cluster.try_broker<lane_report>(broker, describe_lanes{group});
}

void add_lane(std::vector<lane_status>& all, const lane_status& part) {
  const auto sum = std::ranges::find(all, part.group, &lane_status::group);
  if (sum == all.end()) return all.push_back(part);
  sum->state = std::max(sum->state, part.state);
  sum->members = std::max(sum->members, part.members);
  sum->lag += part.lag;
  sum->handed_over += part.handed_over;
  add_counts(sum->delivered, part.delivered);
  add_counts(sum->failed, part.failed);
  if (sum->problem.empty()) sum->problem = part.problem;
}

cafmq::update_group lane_request(const group_name& parent, const group_name& lane,
                                 const lane_alteration& change) {
  cafmq::update_group request{.group = lane, .attributes = {{lane_parent_attribute, parent.value}}};
  auto& wanted = request.attributes;
  if (change.action == lane_alteration::verb::create)
    for (const auto* name : {lane_closed_attribute, lane_filter_attribute, lane_percent_attribute,
                             lane_absence_attribute})
      wanted[name] = std::nullopt;
  if (change.action == lane_alteration::verb::close) wanted[lane_closed_attribute] = "true";
  if (change.filter) wanted[lane_filter_attribute] = set_or_removed(*change.filter);
  if (change.percent) wanted[lane_percent_attribute] = std::to_string(*change.percent);
  if (change.absence) wanted[lane_absence_attribute] = std::to_string(change.absence->count());
  return request;
}

} // namespace

lane_report lanes_of(const cluster_questions& cluster, const std::vector<broker_info>& brokers,
                     const group_name& group) {
  lane_report sum;
  for (const auto& broker : brokers)
    if (const auto part = lanes_at(cluster, broker, group)) {
      sum.rate_limit = std::max(sum.rate_limit, part->rate_limit);
      for (const auto& one : part->groups)
        add_lane(sum.groups, one);
    }
  return sum;
}

cafmq::update_group checked_lane_request(const cluster_questions& cluster, const group_name& parent,
                                         const group_name& lane, const lane_alteration& change) {
  using verb = lane_alteration::verb;
  const auto before = describe_group(cluster, parent);
  const auto known = std::ranges::find(before.lanes, lane, &lane_status::group);
  if (change.action == verb::create && before.summary.model == message_model::broadcasting)
    refuse(errc::not_supported,
           "group " + parent.value + " broadcasts, and lanes do not work with broadcasting");
  if (change.action != verb::create && known == before.lanes.end())
    refuse(errc::group_not_exist, "group " + parent.value + " has no lane " + lane.value);
  if (change.action == verb::set && known->state == lane_state::closed)
    refuse(errc::invalid_parameter,
           "lane " + lane.value + " is closed; reopen it with cafmq group lane create");
  const auto masters = cluster.masters();
  for (const auto& broker : masters) // else one of them would give both groups everything
    if (change.action == verb::create)
      if (const auto report = lanes_at(cluster, broker, parent); !report)
        refuse(broker, report.error());
  // Brokers refuse a group that has lanes or is one, and say so.
  const bool is_new =
    change.action == verb::create && lanes_of(cluster, masters, lane).groups.empty();
  for (const auto& broker : masters) // the others would pass the change on to one that refuses it
    if (is_new)
      if (const auto group =
            cluster.try_broker<group_description>(broker, cafmq::describe_group{lane}))
        if (const auto conflict = lane_usage_conflict(*group); !conflict.empty())
          refuse(errc::invalid_parameter, "group " + lane.value + " was not changed: " + conflict);
  return lane_request(parent, lane, change);
}

lane_status update_lane(const cluster_questions& cluster, const group_name& parent,
                        const group_name& lane, const lane_alteration& change) {
  const auto request = checked_lane_request(cluster, parent, lane, change);
  const auto masters = cluster.masters();
  std::optional<failure> first_failure; // a rollback must reach all others
  for (const auto& broker : masters)
    try {
      cluster.ask_broker<group_updated>(broker, request);
    } catch (const refused& end) {
      if (!first_failure) first_failure = end.why;
    }
  if (first_failure) refuse(first_failure->code, first_failure->sentence);
  for (const auto& one : lanes_of(cluster, masters, lane).groups)
    if (one.group == lane) return one;
  refuse(errc::service_not_available,
         "lane " + lane.value + " was changed, but no broker reports its state");
}

} // namespace cafmq::administration
