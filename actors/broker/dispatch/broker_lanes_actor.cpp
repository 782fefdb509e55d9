#include "actors/broker/dispatch/broker_lanes_actor.hpp"

#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/lane_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

lane_state state_of_lane(const lane_family& family, const group_name& lane) {
  if (family.hands_over(lane)) return lane_state::handing_over;
  if (family.lanes.at(lane).is_closed) return lane_state::closed;
  return family.history.absent.contains(lane) ? lane_state::absent : lane_state::open;
}

lane_status status_in(const state& broker, const lane_family& family, const group_name& group) {
  lane_status result{family.parent, group};
  const auto& known = state_of(broker, family)->groups[group];
  result.handed_over = known.handed_over;
  result.problem = known.problem;
  if (group == family.parent) return result;
  const auto& lane = family.lanes.at(group);
  result.state = state_of_lane(family, group);
  result.filter = lane.rule.filter;
  result.percent = lane.rule.percent;
  result.absence_ms = lane.absence.count();
  return result;
}

void add_figures(pointer self, lane_status& to, const group_description& group) {
  const auto& broker = self->state;
  const auto now = self->clock().now();
  to.members = group.summary.members;
  to.lag = group.summary.lag;
  to.failed = group.redelivered;
  if (const auto family = family_of(broker, to.group))
    to.delivered = state_of(broker, *family)->groups[to.group].received.counts(now);
  if (const auto found = broker.groups->send_backs.find(to.group);
      found != broker.groups->send_backs.end())
    for (const auto& [topic, meter] : found->second)
      add_counts(to.failed, meter.counts(now));
}

} // namespace

std::shared_ptr<lane_state_table> make_lane_states() {
  return std::make_shared<lane_state_table>();
}

const lane_families& families_of(const state& broker) {
  auto& lanes = *broker.lanes;
  if (std::exchange(broker.groups->have_settings_changed, false)) {
    lanes.families = families_in(broker.groups->on_disk, lanes.families);
    std::erase_if(lanes.states,
                  [&](const auto& one) { return !lanes.families.contains(one.first); });
  }
  return lanes.families;
}

family_pointer family_of(const state& broker, const group_name& group) {
  const auto& all = families_of(broker);
  const auto found = all.find(group);
  return found == all.end() ? nullptr : found->second;
}

state_pointer state_of(const state& broker, const lane_family& family) {
  auto& known = broker.lanes->states[family.parent];
  if (!known) known = std::make_shared<family_state>();
  return known;
}

std::vector<std::int64_t> readable_ends(const state& broker, const topic_name& topic) {
  const auto* config = open_topic(broker, topic);
  std::vector<std::int64_t> ends;
  for (queue_id id; config != nullptr && id.value < config->read_queues; ++id.value)
    ends.push_back(broker.parts.stored_end({topic, id}).value);
  return ends;
}

caf::error check_lane_change(const state& broker, const group_name& group,
                             const group_settings& wanted) {
  if (wanted.attributes.empty() && broker.lanes->families.empty()) return {};
  const auto conflict = lane_conflict(families_of(broker), broker.groups->on_disk, group, wanted);
  if (conflict.empty()) return {};
  return make_error(errc::invalid_parameter,
                    "group " + group.value + " was not changed: " + conflict);
}

caf::error check_lane_deletion(const state& broker, const group_name& group) {
  const auto family = family_of(broker, group);
  if (!family || family->lanes.empty()) return {};
  if (group == family->parent)
    return make_error(errc::no_permission, "group " + group.value + " has the lane "
                                             + family->lanes.begin()->first.value
                                             + "; close and delete that first");
  if (family->is_inactive(group) && state_of_lane(*family, group) == lane_state::closed) return {};
  return make_error(errc::no_permission,
                    "group " + group.value + " is a lane of group " + family->parent.value
                      + "; close it, and wait until cafmq group show lists it as closed");
}

caf::error check_lane_member(const state& broker, const group_name& group, bool is_broadcasting) {
  const auto family = is_broadcasting ? family_of(broker, group) : nullptr;
  if (!family || family->parent == group) return {};
  return make_error(errc::no_permission,
                    "group " + group.value + " is a lane, and lanes do not work with broadcasting");
}

bool is_handed_over(const state& broker, const group_name& group, const topic_name& topic) {
  const auto family = family_of(broker, group);
  return family && family->hands_over(group, topic);
}

bool is_in_lane_family(const state& broker, const group_name& group) {
  return families_of(broker).contains(group);
}

void count_received(pointer self, const group_name& group, std::int32_t messages) {
  if (const auto family = family_of(self->state, group))
    state_of(self->state, *family)->groups[group].received.add(messages, self->clock().now());
}

caf::result<popped_messages> pop_and_count(pointer self, const pop_messages& pop) {
  auto promise = self->make_response_promise<popped_messages>();
  auto fail = [=](const caf::error& why) mutable { promise.deliver(why); };
  with_group(self, pop.group, [=](const caf::expected<consumer_group_handle>& group) mutable {
    if (!group) return fail(group.error());
    make_request(self, *group, caf::infinite, pop)
      .then(
        [=](popped_messages& found) mutable {
          count_received(self, pop.group, found.count);
          promise.deliver(std::move(found));
        },
        fail);
  });
  return promise;
}

caf::result<lane_report> report_lanes(pointer self, const describe_lanes& request) {
  const auto& broker = self->state;
  const auto report = std::make_shared<lane_report>();
  if (const auto* settings = settings_of(broker, request.group))
    report->rate_limit = rate_limit_of(*settings);
  for (const auto& [group, family] : families_of(broker)) {
    if (group != (request.group.value.empty() ? family->parent : request.group)
        || family->lanes.empty())
      continue;
    report->groups.push_back(status_in(broker, *family, family->parent));
    for (const auto& [lane, definition] : family->lanes)
      report->groups.push_back(status_in(broker, *family, lane));
  }
  auto promise = self->make_response_promise<lane_report>();
  const countdown open{report->groups.size(), [=](const caf::error& why) mutable {
                         why ? promise.deliver(why) : promise.deliver(*report);
                       }};
  for (auto& one : report->groups)
    make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                 describe_group{one.group})
      .then(
        [=, &one](const group_description& group) {
          add_figures(self, one, group);
          open.finish();
        },
        open);
  return promise;
}

} // namespace cafmq::front_door
