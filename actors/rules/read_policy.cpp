#include "actors/rules/read_policy.hpp"

#include <algorithm>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/queue_layout.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/record.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

bool is_for_consumer(const local_pull& pull) {
  return pull.purpose == pull_purpose::consume || pull.purpose == pull_purpose::probe;
}

/// While its messages are handed over, the broker reads in the lane's place.
bool is_filter_refused(const read_facts& facts, const group_name& group,
                       const message_filter& filter) {
  return !facts.family->hands_over(group, facts.topic.topic)
         && !facts.family->admits(group, facts.topic, filter);
}

void add_lanes(read_policy& policy, const read_facts& facts, const local_pull& pull) {
  const auto& family = *facts.family;
  if (is_for_consumer(pull) && family.hands_over(pull.group, pull.topic)) policy.is_held = true;
  if (!is_split_by_lanes(pull.topic, facts.config)) return;
  // A slave can have a message before it has applied the change of lanes that precedes it.
  if (facts.is_following || !family.is_settled(facts.topic) || family.awaits_first_read(facts.topic)
      || (!pull.selects && is_filter_refused(facts, pull.group, pull.filter)) // or its pops were
      || (is_for_consumer(pull) && family.unordered.contains(pull.group)))
    policy.is_held = true;
  if (policy.is_held) return;
  group_starts owners{{pull.group, {}}};
  if (planted(bug::share_lane_messages) && pull.group == family.parent)
    for (const auto& one : family.groups())
      owners.try_emplace(one);
  policy.selects = std::make_shared<const record_selector>(
    selector_for(facts.family, facts.topic, pull.queue, owners));
  policy.replicas = read_policy::replica_choice{};
  if (!family.is_ordered && pull.purpose != pull_purpose::ordered_pop) return;
  const auto& periods = family.periods_of(facts.topic);
  for (std::size_t i = 0; i < periods.size(); ++i)
    if (may_gain_keys(family, periods, i, pull.group))
      policy.barriers.push_back({periods[i].offset_in(pull.queue)});
}

bool reads_in_order(const read_facts& facts, const local_pull& pull) {
  if (pull.broadcasting) return facts.is_ordered_member && !planted(bug::broadcast_past_barrier);
  const auto* group = facts.group;
  if (group != nullptr && group->observed.is_ordered) return true;
  if (pull.purpose != pull_purpose::pop) return pull.purpose == pull_purpose::ordered_pop;
  // What is read ahead may go to an ordered pop.
  return type_of(facts.topic) == message_type::fifo || (group != nullptr && group->consume_orderly);
}

void add_layout(read_policy& policy, const read_facts& facts, const local_pull& pull) {
  policy.keeps_order = reads_in_order(facts, pull);
  if (!policy.keeps_order) return;
  // A slave can have a message before it has applied the barrier that precedes it.
  policy.replicas = read_policy::replica_choice{};
  policy.is_held |= facts.is_following;
  for (const auto& [version, at] : barriers_in(*facts.layout, pull.queue))
    policy.barriers.push_back({at, version});
}

/// Only the group's actor knows its members, and a slave has none.
void add_subscriptions(read_policy& policy, const read_facts& facts, const local_pull& pull) {
  if (facts.group == nullptr || facts.group->observed.selections.empty() || pull.broadcasting
      || !is_for_consumer(pull))
    return;
  policy.replicas = read_policy::replica_choice{};
  policy.is_held |= facts.is_following;
  policy.asks_group = !policy.is_held;
}

read_policy basic_policy(const read_facts& facts, bool is_consumed) {
  read_policy policy;
  if (facts.config.long_polling_enable) policy.suspend_max = facts.config.long_polling_max;
  if (is_consumed && facts.group != nullptr) policy.rate_limit = rate_limit_of(*facts.group);
  policy.is_counted = is_consumed && facts.family;
  return policy;
}

void cut_pulled(pulled_messages& found, queue_offset end) {
  const auto all = found.records.span();
  std::size_t bytes = 0;
  found.count = 0;
  for_each_record(all, [&](const record_view& record) {
    if (record.offset >= end) return;
    bytes += static_cast<std::size_t>(record_size(all.subspan(bytes)));
    ++found.count;
  });
  found.records = byte_block{byte_block::bytes{all.data(), all.data() + bytes}};
  std::erase_if(found.damaged, [=](queue_offset one) { return one >= end; });
  std::erase_if(found.held, [=](const auto& one) { return one.second >= end; });
  found.next = found.max = end;
  if (found.count == 0) found.status = pull_status::no_new_message;
}

} // namespace

void unfinished_messages::add(unfinished_messages more) {
  message_groups.merge(more.message_groups);
  may_be_any = may_be_any || more.may_be_any || message_groups.size() > message_groups_max;
  if (may_be_any) message_groups.clear();
}

bool is_split_by_lanes(const topic_name& topic, const broker_config& config) {
  return is_of_applications(topic, config) && !topic.value.starts_with(light_prefix);
}

read_policy policy_for(const read_facts& facts, const local_pull& pull) {
  auto policy = basic_policy(facts, is_for_consumer(pull));
  policy.is_following = facts.is_following;
  if (const auto* group = facts.group; group != nullptr && facts.config.slave_read_enable
                                       && (group->usual_replica != 0 || group->slow_replica != 1))
    policy.replicas = {group->usual_replica, group->slow_replica};
  policy.is_held = facts.lacks_groups && !is_tools_group(pull.group)
                   && is_of_applications(pull.topic, facts.config);
  if (pull.purpose == pull_purpose::other) return policy;
  if (facts.layout != nullptr && !is_tools_group(pull.group)) add_layout(policy, facts, pull);
  if (facts.family && !pull.broadcasting) add_lanes(policy, facts, pull);
  add_subscriptions(policy, facts, pull);
  std::ranges::stable_sort(policy.barriers, {}, &read_barrier::at);
  return policy;
}

read_policy policy_for(const read_facts& facts, const local_pop& pop) {
  auto policy = basic_policy(facts, pop.purpose == pop_purpose::take && !pop.is_handover);
  policy.is_held = facts.lacks_groups
                   || (facts.family
                       && (pop.is_handover != facts.family->hands_over(pop.group, pop.topic)
                           || is_filter_refused(facts, pop.group, pop.filter)));
  return policy;
}

bool changes_reads(const group_settings& before, const group_settings& after) {
  return before.consume_enable != after.consume_enable
         || before.consume_broadcast_enable != after.consume_broadcast_enable
         || before.observed.selections != after.observed.selections
         || rate_limit_of(before) != rate_limit_of(after);
}

void apply_policy(const read_policy& policy, local_pull& pull) {
  // What a pull brings is in memory as a whole, here and at the client.
  pull.count_max = std::min(pull.count_max, pull_count_limit);
  pull.bytes_max = std::min(pull.bytes_max, pull_bytes_limit);
  pull.suspend = std::clamp(pull.suspend, std::chrono::milliseconds{0}, policy.suspend_max);
  if (planted(bug::ignore_filter)) pull.filter.properties.clear();
  pull.selects = both_selectors(pull.selects, policy.selects);
}

void apply_policy(const read_policy& policy, const local_pull& pull, pulled_messages& found) {
  if (const auto& replicas = policy.replicas)
    found.suggested_member = found.suggested_member == 0 ? replicas->usual : replicas->slow;
  // A slave's queue can end before the master's or begin after it. Moving the consumer to these
  // bounds would repeat or skip messages, so it is sent to the master.
  if (!policy.is_following || found.status != pull_status::offset_illegal) return;
  found.status = pull_status::no_new_message;
  found.next = pull.from;
  found.suggested_member = 0;
}

queue_offset barrier_offset(const read_barrier& barrier, const pulled_messages& found) {
  return barrier.layout_version == 0 ? barrier.at : std::max(barrier.at, found.min);
}

std::optional<std::size_t> barrier_within(const read_policy& policy, std::size_t first,
                                          const local_pull& pull, const pulled_messages& found) {
  if (found.status == pull_status::offset_illegal) return std::nullopt;
  for (auto i = first; i < policy.barriers.size(); ++i)
    if (const auto at = barrier_offset(policy.barriers[i], found);
        pull.from <= at && at < found.next)
      return i;
  return std::nullopt;
}

bool wait_at_barrier(queue_offset at, const unfinished_messages& earlier, const local_pull& pull,
                     pulled_messages& found) {
  if (earlier.empty()) return false;
  if (earlier.may_be_any || is_for_consumer(pull)) {
    cut_pulled(found, at);
    found.suggested_member = 0; // a slave does not know the group's progress
    return true;
  }
  for (const auto order : earlier.message_groups) {
    auto& from = found.held.try_emplace(order, at).first->second;
    from = std::min(from, at);
  }
  return false;
}

std::optional<std::pair<queue_offset, std::string>>
stop_before_others(const std::function<bool(std::string_view)>& takes, pulled_messages& found) {
  std::optional<std::pair<queue_offset, std::string>> stop;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (!stop && !takes(record.properties)) stop.emplace(record.offset, record.properties);
  });
  if (stop) cut_pulled(found, stop->first);
  return stop;
}

pulled_messages nothing_yet(const local_pull& pull) {
  pulled_messages result;
  result.next = result.max = pull.from;
  result.history = pull.history;
  return result;
}

} // namespace cafmq
