#include "actors/rules/group_start.hpp"

#include <algorithm>
#include <tuple>

#include "actors/rules/group_rules.hpp"
#include "actors/rules/lite_rules.hpp"

namespace cafmq {

namespace {

/// As many as a group can subscribe to.
constexpr std::size_t topic_starts_max = 10'000;

template <class Starts>
auto lower_start(Starts& starts, const topic_name& topic, bool is_broadcasting) {
  return std::ranges::partition_point(starts, [&](const topic_start& one) {
    return std::tie(one.topic, one.is_broadcasting) < std::tie(topic, is_broadcasting);
  });
}

const topic_start* find_topic_start(const group_start& start, const topic_name& topic,
                                    bool is_broadcasting) {
  const auto found = lower_start(start.topics, topic, is_broadcasting);
  return found != start.topics.end() && found->topic == topic
             && found->is_broadcasting == is_broadcasting
           ? &*found
           : nullptr;
}

} // namespace

const topic_start* start_in(const group_start& start, const topic_config& topic,
                            bool is_broadcasting) {
  const auto* found = find_topic_start(start, topic.topic, is_broadcasting);
  if (found == nullptr) return nullptr;
  return found->topic_created == topic.created || found->topic_created == awaited_topic ? found
                                                                                        : nullptr;
}

bool may_await(const group_start& start, const topic_name& topic) {
  const auto* found = find_topic_start(start, topic, false);
  return found != nullptr ? !lacks_topic(*found) : start.topics.size() < topic_starts_max / 2;
}

bool merge_start(group_start& own, const group_start& other) {
  bool has_changed = other.at != 0 && (own.at == 0 || other.at < own.at);
  if (has_changed) own.at = other.at;
  for (const auto& one : other.topics) {
    const auto* known = find_topic_start(own, one.topic, one.is_broadcasting);
    if (known != nullptr ? known->topic_created == one.topic_created
                         : own.topics.size() >= topic_starts_max)
      continue;
    // It has been removed, or its topic was created here, since that was found.
    if (one.topic_created == topic_elsewhere
        && (known == nullptr || known->topic_created != awaited_topic))
      continue;
    const auto at = lower_start(own.topics, one.topic, one.is_broadcasting);
    if (known != nullptr)
      *at = one;
    else
      own.topics.insert(at, one);
    has_changed = true;
  }
  return has_changed;
}

bool starts_by_subscription(const group_settings& settings) {
  return settings.attributes.empty()
         || (!lane_in(settings) && lite_parent_of(settings).value.empty());
}

std::optional<wall_time_ms> start_time(const group_start& start, const topic_name& topic,
                                       consume_from from) {
  if (from == consume_from::group_start && start.at != 0) return start.at;
  const auto* first = find_topic_start(start, topic, false);
  if (from == consume_from::last_offset && first != nullptr && first->from == from)
    return first->at;
  return std::nullopt;
}

std::optional<wall_time_ms> start_time(const group_start* start, const topic_name& topic,
                                       const start_query& query, wall_time_ms now) {
  if (!query.from) {
    const auto* first = start != nullptr ? find_topic_start(*start, topic, false) : nullptr;
    return first != nullptr ? start_time(*start, topic, first->from) : std::nullopt;
  }
  const auto own =
    now - std::clamp<wall_time_ms>(query.age.count(), 0, std::max<wall_time_ms>(now, 0));
  const auto of_group = start != nullptr ? start_time(*start, topic, *query.from) : std::nullopt;
  return std::min(own, of_group.value_or(own));
}

} // namespace cafmq
