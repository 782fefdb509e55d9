#include "actors/rules/read_selection.hpp"

#include "actors/rules/reset_history.hpp"
#include "actors/rules/subscription_expression.hpp"

namespace cafmq {

const std::vector<subscription>& subscriptions_in_force(const group_summary& group,
                                                        const group_settings& settings) {
  return group.members > 0 ? group.subscriptions : settings.observed.filters;
}

exclusion exclusion_of(const group_summary& group, const stored_place& message,
                       const std::function<group_settings(const group_name&)>& settings_of,
                       const std::function<bool(const group_name&)>& was_handed_over) {
  const auto& queue = message.position.queue;
  const auto settings = settings_of(group.group);
  for (const auto& one : subscriptions_in_force(group, settings))
    if (one.topic == queue.topic && !selects_message(one, message.properties))
      return exclusion::filtered;
  const auto lane = lane_in(settings);
  const auto parent = lane ? lane->parent : group.group;
  const auto family =
    family_with(parent, decode_lane_history((lane ? settings_of(parent) : settings).lane_history));
  const auto* owner = family.owner_of(message.position, message.stored, message.properties);
  if (owner == nullptr) return exclusion::unknown_lane;
  if (*owner != parent && was_handed_over(parent))
    return lane ? exclusion::other_lane : exclusion::none;
  if ((!lane || *owner == group.group) && family.was_in_handover(*owner, message.position))
    return exclusion::unknown_lane;
  if (*owner != group.group) return exclusion::other_lane;
  const auto passes = passes_of(settings.observed, message.position, message.stored);
  return passes.is_skipped && !passes.finished_in ? exclusion::skipped : exclusion::none;
}

std::optional<group_name> closed_lane_of(const group_name& parent, const group_settings& settings,
                                         const stored_place& message) {
  const auto family = family_with(parent, decode_lane_history(settings.lane_history));
  const auto* owner = family.owner_of(message.position, message.stored, message.properties);
  if (owner == nullptr || !family.is_inactive(*owner)
      || family.hands_over(*owner, message.position.queue.topic))
    return std::nullopt;
  return *owner;
}

} // namespace cafmq
