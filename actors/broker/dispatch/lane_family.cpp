#include "actors/broker/dispatch/lane_family.hpp"

#include <algorithm>
#include <span>

#include "messages/codec/properties.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

/// The message group, else the first key, else the id.
std::string_view lane_key_of(std::string_view properties) {
  if (const auto group = find_property(properties, property::sharding_key); !group.empty())
    return group;
  const auto keys = find_property(properties, property::keys);
  if (const auto first = keys.substr(0, keys.find(' ')); !first.empty()) return first;
  return find_property(properties, property::unique_key);
}

/// FNV-1a with a final mix. Brokers of all releases must get the same value.
std::int32_t percentile_of(std::string_view lane, std::string_view key) {
  std::uint64_t hash = 14'695'981'039'346'656'037ULL;
  for (const auto text : {lane, key})
    for (const char one : text)
      hash = (hash ^ static_cast<unsigned char>(one)) * 1'099'511'628'211ULL;
  hash = (hash ^ (hash >> 32U)) * 0x9e37'79b9'7f4a'7c15ULL;
  return static_cast<std::int32_t>((hash >> 32U) % 100);
}

void parse_filters(lane_family& family) {
  for (const auto& [topic, one] : family.history.topics)
    for (const auto& period : one.periods)
      for (const auto& [lane, rule] : period.rules)
        if (!rule.filter.empty() && !family.filters.contains(rule.filter))
          if (auto parsed = property_filter::parse(rule.filter))
            family.filters.emplace(rule.filter, std::move(*parsed));
}

std::string conflict_in_family(const lane_family& family, const group_name& group,
                               const lane_definition& wanted) {
  if (family.parent != wanted.parent)
    return "group " + wanted.parent.value + " is a lane itself, and a lane cannot have lanes";
  const auto known = family.lanes.find(group);
  if (known == family.lanes.end() && family.lanes.size() >= lane_family::lanes_max)
    return "a group can have " + std::to_string(lane_family::lanes_max)
           + " lanes; delete a closed one";
  const bool is_full = std::ranges::any_of(family.history.topics, [](const auto& one) {
    return one.second.periods.size() >= lane_family::periods_max;
  });
  if (is_full && !wanted.is_closed && (known == family.lanes.end() || known->second != wanted))
    return "messages from before the last " + std::to_string(lane_family::periods_max)
           + " changes of lanes are unfinished; let the consumers catch up, or close the lane";
  return {};
}

} // namespace

std::vector<group_name> lane_family::groups() const {
  std::vector<group_name> result;
  result.reserve(lanes.size() + 1);
  for (const auto& [lane, definition] : lanes)
    result.push_back(lane);
  result.push_back(parent);
  return result;
}

lane_rules lane_family::wanted_rules() const {
  lane_rules result;
  for (const auto& [lane, definition] : lanes)
    if (!definition.is_closed && !history.absent.contains(lane) && !hands_over(lane))
      result.emplace(lane, definition.rule);
  return result;
}

const std::vector<lane_period>& lane_family::periods_of(const topic_config& topic) const {
  static const std::vector<lane_period> none;
  const auto found = history.topics.find(topic.topic);
  return found != history.topics.end() && found->second.topic_created == topic.created
           ? found->second.periods
           : none;
}

bool lane_family::hands_over(const group_name& lane, const topic_name& topic) const {
  if (!is_inactive(lane)) return false;
  const auto found = history.topics.find(topic);
  if (found == history.topics.end()) return topic == retry_topic_of(lane);
  return std::ranges::any_of(found->second.periods,
                             [&](const lane_period& one) { return one.waits_for(lane); });
}

bool lane_family::hands_over(const group_name& lane) const {
  return std::ranges::any_of(history.topics,
                             [&](const auto& one) { return hands_over(lane, one.first); });
}

const group_name* lane_family::owner_of(const lane_period& period,
                                        std::string_view properties) const {
  for (const auto& [lane, rule] : period.rules) {
    if (percentile_of(lane.value, lane_key_of(properties)) >= rule.percent) continue;
    const auto filter = filters.find(rule.filter);
    if (rule.filter.empty() || (filter != filters.end() && filter->second.accepts(properties)))
      return period.finished.contains(lane) ? nullptr : &lane;
  }
  return &parent;
}

lane_families families_in(const std::map<group_name, group_settings>& groups,
                          const lane_families& before) {
  std::map<group_name, lane_family> found;
  for (const auto& [group, settings] : groups)
    if (const auto lane = lane_in(settings))
      found[lane->parent].lanes.emplace(group, *lane);
    else if (!settings.lane_history.empty())
      found[group].history = decode_lane_history(settings.lane_history);
  lane_families result;
  for (auto& [parent, family] : found) {
    auto shared = before.contains(parent) ? before.at(parent) : nullptr;
    if (!shared || shared->lanes != family.lanes || shared->history != family.history) {
      family.parent = parent;
      parse_filters(family);
      shared = std::make_shared<const lane_family>(std::move(family));
    }
    for (const auto& group : shared->groups())
      result.emplace(group, shared);
  }
  return result;
}

record_selector selector_for(const family_pointer& family, const topic_config& topic,
                             queue_id queue, const group_starts& groups) {
  return
    [=, &periods = family->periods_of(topic)](queue_offset offset, std::string_view properties) {
      const auto period =
        std::find_if(periods.rbegin(), periods.rend(),
                     [&](const lane_period& one) { return one.offset_in(queue) <= offset; });
      const auto* owner =
        period == periods.rend() ? &family->parent : family->owner_of(*period, properties);
      const auto start = owner == nullptr ? groups.end() : groups.find(*owner);
      return start != groups.end() && start->second <= offset;
    };
}

bool may_gain_keys(const lane_family& family, const std::vector<lane_period>& periods,
                   std::size_t index, const group_name& group) {
  const auto& now = periods[index].rules;
  if (group != family.parent) return now.contains(group) && now.at(group).percent > 0;
  for (const auto& earlier : std::span{periods}.first(index))
    for (const auto& [lane, rule] : earlier.rules)
      if (const auto later = now.find(lane);
          rule.percent > 0
          && (later == now.end() || later->second.filter != rule.filter
              || later->second.percent < rule.percent))
        return true;
  return false;
}

std::string lane_conflict(const lane_families& families,
                          const std::map<group_name, group_settings>& groups,
                          const group_name& group, const group_settings& wanted) {
  const auto lane = lane_in(wanted);
  const auto own = families.contains(group) ? families.at(group) : nullptr;
  const auto parent = lane ? groups.find(lane->parent) : groups.end();
  if (((lane || own) && wanted.attributes.contains(lite_parent_attribute))
      || (parent != groups.end() && parent->second.attributes.contains(lite_parent_attribute)))
    return "lanes do not work with lite groups";
  if (own && own->parent != group && (!lane || lane->parent != own->parent))
    return "it is a lane of group " + own->parent.value + "; close and delete it first";
  if (!lane) return {};
  if (lane->parent == group) return "a lane needs another name than its parent";
  if (own && own->parent == group) return "it has lanes, and a lane cannot have lanes";
  const auto family = families.find(lane->parent);
  return family == families.end() ? "" : conflict_in_family(*family->second, group, *lane);
}

} // namespace cafmq
