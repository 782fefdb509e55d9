// What a broker stores about the consumers of a group.
#include <algorithm>
#include <utility>

#include "actors/broker/groups/consumer_groups_actor.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/group_start.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "actors/rules/reset_history.hpp"

namespace cafmq {

namespace {

/// What the join adds to the group's start. Until the next comparison, the group may have started
/// on another broker.
group_start start_by(const join_consumer_group& joined, const group_start& known,
                     const broker_context& broker, const broker_counters& counters) {
  group_start result;
  const bool broadcasts = joined.model == message_model::broadcasting;
  for (const auto& one : joined.subscriptions) {
    const auto* topic = broker.open_topic(one.topic);
    const bool is_new = topic != nullptr ? start_in(known, *topic, broadcasts) == nullptr
                                         : !broadcasts && broker.find_topic(one.topic) == nullptr
                                             && may_await(known, one.topic);
    if (is_new && !one.topic.value.starts_with(light_prefix)
        && is_of_applications(one.topic, broker.config()))
      result.topics.push_back({one.topic, broadcasts,
                               topic != nullptr ? topic->created : awaited_topic, joined.from,
                               broker.wall_time()});
  }
  if (known.at == 0 && !result.topics.empty())
    result.at = std::min(broker.wall_time(), counters.peers.last().with_current);
  return result;
}

} // namespace

/// Not while the group is being deleted.
void consumer_groups::store_observed(const group_name& group, const observed_consumers& observed) {
  const auto entry = entries_.find(group);
  if (entry == entries_.end() || !entry->second.is_closed) catalog_.store_observed(group, observed);
}

/// At once if the broker knows the group, and else when a request has created it.
void consumer_groups::when_known(const group_name& group,
                                 const std::function<void(const group_settings&)>& then) {
  if (const auto* known = catalog_.find(group)) return then(*known);
  const auto entry = entries_.find(group);
  if (entry == entries_.end() || !entry->second.is_loading
      || std::ssize(entry->second.waiting) > broker_.config().group_members_max)
    return;
  entry->second.waiting.emplace_back([=, this](const caf::expected<consumer_group_handle>& made) {
    if (const auto* known = made ? catalog_.find(group) : nullptr) then(*known);
  });
}

void consumer_groups::note_ordered_consumer(const group_name& group,
                                            bool observed_consumers::*kind) {
  if (const auto* known = catalog_.find(group); known && known->observed.*kind) return;
  when_known(group, [=, this](const group_settings& known) {
    auto observed = known.observed;
    if (!std::exchange(observed.*kind, true)) store_observed(group, observed);
  });
}

void consumer_groups::note_subscriptions(const join_consumer_group& joined, bool is_admitted) {
  if ((has_a_say(joined.sharing) || joined.model == message_model::broadcasting)
      && !is_tools_group(joined.group))
    when_known(joined.group, [=, this](const group_settings& known) {
      if (!starts_by_subscription(known)) return;
      const auto added = start_by(joined, known.observed.start, broker_, *ports_.counters);
      if (added.topics.empty()) return;
      auto observed = known.observed;
      std::erase_if(observed.start.topics, [this](const topic_start& one) {
        return !lacks_topic(one) && broker_.find_topic(one.topic) == nullptr;
      });
      if (merge_start(observed.start, added)) store_observed(joined.group, observed);
    });
  const bool is_compared =
    is_admitted && has_a_say(joined.sharing) && joined.model != message_model::broadcasting;
  const auto note = [this, is_compared, group = joined.group,
                     wanted = joined.subscriptions](const group_settings& known) {
    if (entries_.contains(group)) filters_.note(group, known.observed, wanted, is_compared);
  };
  const auto entry = entries_.find(joined.group);
  if (catalog_.find(joined.group) != nullptr && entry != entries_.end() && entry->second.is_loading
      && std::ssize(entry->second.waiting) <= broker_.config().group_members_max)
    // Its actor must first get the filters of its former members.
    entry->second.waiting.emplace_back(
      [=, this, group = joined.group](const auto&) { when_known(group, note); });
  else if (catalog_.find(joined.group) != nullptr
           || !filters_after({}, joined.subscriptions).empty())
    when_known(joined.group, note);
}

void consumer_groups::take_jumps(const group_jumped& notification) {
  const auto* known = catalog_.find(notification.group);
  if (known == nullptr || broker_.check_role(service::writing)) return;
  auto observed = known->observed;
  for (const auto& one : notification.jumps)
    add_jump(observed, one);
  if (observed != known->observed) store_observed(notification.group, observed);
}

} // namespace cafmq
