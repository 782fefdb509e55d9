#include "actors/broker/lanes/lane_coordinator_actor.hpp"

#include "actors/broker/lanes/lane_state_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq::lanes {

namespace {

bool may_split_order(const family_pointer& family, const group_name& group) {
  return family && family->is_ordered && family->would_split(group);
}

} // namespace

family_pointer family_of(pointer self, const group_name& group) {
  const auto& all = self->table.families();
  const auto found = all.find(group);
  return found == all.end() ? nullptr : found->second;
}

state_pointer state_of(pointer self, const lane_family& family) {
  auto& known = self->states[family.parent];
  if (!known) known = std::make_shared<family_state>();
  return known;
}

} // namespace cafmq::lanes

namespace cafmq {

lane_coordinator::lane_coordinator(const broker_context& broker, lane_ports ports)
    : state_(std::make_unique<lanes::coordinator_state>(
      lanes::coordinator_state{broker, std::move(ports)})) {
  std::set<group_name> all;
  for (const auto& [group, settings] : broker.groups())
    all.insert(all.end(), group);
  refresh(std::move(all));
}

lane_coordinator::~lane_coordinator() = default;

family_pointer lane_coordinator::family_of(const group_name& group) const {
  return lanes::family_of(state_.get(), group);
}

std::set<group_name> lane_coordinator::refresh(std::set<group_name> groups) {
  auto* const self = state_.get();
  std::set<group_name> changed;
  for (const auto& [group, before] : self->table.update(self->broker.groups(), std::move(groups))) {
    const auto family = family_of(group);
    changed.insert(group);
    if (!family) self->states.erase(group);
    self->published->set_family(group, family);
    if (lanes::may_split_order(family, group) && !lanes::may_split_order(before, group))
      log::warn("lane-filter-may-reorder", "lane ", group,
                " gets no new messages, because they are consumed in order and its filter can "
                "split a message group; ",
                lane_order_remedy);
  }
  return changed;
}

caf::error lane_coordinator::check_change(const local_group_update& change,
                                          const group_settings& wanted) const {
  auto* const self = state_.get();
  const auto& group = change.group;
  if (wanted.attributes.empty() && self->table.families().empty()) return {};
  const auto lane = lane_in(wanted);
  const auto* parent = lane ? self->broker.settings_of(lane->parent) : nullptr;
  auto conflict = lane_conflict(self->table.families(), group, wanted, parent);
  // A change with a revision was accepted by another broker.
  if (conflict.empty() && !change.revision)
    conflict = lane_order_conflict(family_of(lane ? lane->parent : group).get(),
                                   self->broker.settings_of(group), wanted, parent);
  if (conflict.empty()) return {};
  return make_error(errc::invalid_parameter,
                    "group " + group.value + " was not changed: " + conflict);
}

std::optional<caf::result<group_updated>>
lane_coordinator::examine_new_lane(const local_group_update& change, const group_settings& wanted) {
  auto* const self = state_.get();
  const auto* known = self->broker.settings_of(change.group);
  // A change with a revision was accepted by another broker, and the lane's consumers may be here.
  if (self->unused.erase(change.group) > 0 || known == nullptr || change.revision
      || !lane_in(wanted) || lane_in(*known))
    return std::nullopt;
  const auto host = self->broker.handle();
  auto promise = self->broker.promise<group_updated>();
  self->broker.request(host, describe_group{change.group})
    .then(
      [=](const group_description& group) mutable {
        if (const auto conflict = lane_usage_conflict(group); !conflict.empty()) {
          promise.deliver(make_error(errc::invalid_parameter, "group " + change.group.value
                                                                + " was not changed: " + conflict));
          return;
        }
        self->unused.insert(change.group);
        promise.delegate(host, change);
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
  return caf::result<group_updated>{promise};
}

std::optional<caf::result<offsets_committed>>
lane_coordinator::prepare_reset(const reset_offsets& request) {
  auto* const self = state_.get();
  const auto lanes_to_replay = [=] {
    const auto family = lanes::family_of(self, request.group);
    if (!family || family->parent != request.group) return std::set<group_name>{};
    auto history = family->history;
    return replay_lanes(history, request.positions);
  };
  const auto replayed = lanes_to_replay();
  if (replayed.empty()) return std::nullopt;
  const auto refusal = [=](errc code, const std::string& why) {
    return make_error(code, "group " + request.group.value + " was not reset, because " + why);
  };
  const auto family = family_of(request.group);
  // The parent would get later messages from the queue before earlier ones from the handover.
  const auto busy =
    std::ranges::find_if(replayed, [&](const auto& one) { return family->hands_over(one); });
  if (family->is_ordered && busy != replayed.end())
    return caf::result<offsets_committed>{refusal(
      errc::no_permission,
      "its lane " + busy->value
        + " is handing over ordered messages; wait until cafmq group show lists it as closed")};
  auto& resets = state_of(self, *family)->resets;
  if (self->broker.duty() == broker_duty::leading)
    resets.insert(resets.end(), request.positions.begin(), request.positions.end());
  auto promise = self->broker.promise<offsets_committed>();
  apply(request.group, [=]() mutable {
    if (lanes_to_replay().empty())
      promise.delegate(self->broker.handle(), request);
    else if (state_of(self, *family)->has_ordered_handover)
      promise.deliver(refusal(errc::no_permission,
                              "it has not finished the ordered messages that its lanes have handed "
                              "over; wait until its consumers have"));
    else
      promise.deliver(refusal(errc::service_not_available, "its lanes cannot be updated now"));
  });
  return caf::result<offsets_committed>{promise};
}

caf::error lane_coordinator::check_deletion(const group_name& group) const {
  const auto family = family_of(group);
  if (!family || family->lanes.empty()) return {};
  if (group == family->parent)
    return make_error(errc::no_permission, "group " + group.value + " has the lane "
                                             + family->lanes.begin()->first.value
                                             + "; close and delete that first");
  if (family->is_inactive(group) && state_of_lane(*family, group) == lane_state::closed) {
    const auto& seen = state_of(state_.get(), *family)->groups[group];
    if (!seen.keeps_retries) return {};
    return make_error(errc::no_permission,
                      "lane " + group.value + " was not deleted: " + seen.problem);
  }
  return make_error(errc::no_permission,
                    "group " + group.value + " is a lane of group " + family->parent.value
                      + (family->lanes.at(group).is_closed ? "; " : "; close it, and ")
                      + "wait until cafmq group show lists it as closed");
}

caf::error lane_coordinator::check_member(const group_name& group, bool is_broadcasting) const {
  const auto family = is_broadcasting ? family_of(group) : nullptr;
  if (!family || family->parent == group) return {};
  return make_error(errc::no_permission,
                    "group " + group.value + " is a lane, and lanes do not work with broadcasting");
}

bool lane_coordinator::is_handed_over(const group_name& group, const topic_name& topic) const {
  const auto family = family_of(group);
  return family && family->hands_over(group, topic);
}

bool lane_coordinator::has_lanes() const { return !state_->table.families().empty(); }

const std::shared_ptr<published_lanes>& lane_coordinator::published() const {
  return state_->published;
}

} // namespace cafmq
