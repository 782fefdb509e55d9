#include "runtime/admin/life_questions.hpp"

#include <algorithm>
#include <map>
#include <optional>

#include "actors/rules/read_selection.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/message_questions.hpp"

namespace cafmq::administration {

namespace {

/// A copy of a message that a group could not do.
struct retry_copy {
  std::int32_t failures = 0;
  local_queue queue;
  queue_offset offset;
};

/// The newest copy in a topic. `own`: of those that wait, only the ones for this topic.
std::optional<retry_copy> newest_copy(const cluster_questions& cluster, const broker_info& broker,
                                      const topic_name& topic, const std::string& id,
                                      const topic_name& own = {}) {
  std::optional<retry_copy> newest;
  const auto found =
    cluster.try_broker<found_messages>(broker, cafmq::query_messages{topic, id, 64});
  if (!found && code_of(found.error()) == errc::store_corrupt) refuse(broker, found.error());
  if (!found) return newest; // there is no such topic
  for_each_record(found->records.span(), [&](const record_view& record) {
    if (find_property(record.properties, property::unique_key) != id
        || (!own.value.empty() && own_topic_of(record.properties) != own.value))
      return;
    if (!newest || record.reconsume_times >= newest->failures)
      newest = {record.reconsume_times, {topic, record.queue}, record.offset};
  });
  return newest;
}

/// The group's offset is behind the message: it is done, or has failed and lies elsewhere.
message_mark after_delivery(const cluster_questions& cluster, const broker_info& broker,
                            const group_name& group, const std::string& id) {
  if (newest_copy(cluster, broker, dead_letter_topic_of(group), id))
    return {group, message_state::given_up};
  const auto again = retry_topic_of(group);
  const auto came = newest_copy(cluster, broker, again, id);
  const auto waits = newest_copy(cluster, broker, {std::string{schedule_topic}}, id, again);
  if (waits && (!came || waits->failures > came->failures))
    return {group, message_state::comes_again, waits->failures};
  if (came && committed_offset(cluster, broker, group, came->queue) <= came->offset)
    return {group, message_state::comes_again, came->failures};
  return {group, message_state::consumed, came ? came->failures : 0};
}

stored_place place_of(const received_message& message) {
  stored_place place{
    {{{std::string{message.queue_topic()}}, {message.queue_id()}}, {message.queue_offset()}},
    message.store_timestamp(),
    {}};
  for (const auto& [name, value] : message.properties())
    append_property(place.properties, name, value);
  return place;
}

/// Why the group does not get the message. Nothing: it does.
std::optional<message_state> excluded_state(const cluster_questions& cluster,
                                            const broker_info& broker, const group_summary& group,
                                            const received_message& message) {
  const auto stored_settings = [&](const group_name& one) {
    return settings_at(cluster, broker, one);
  };
  const auto has_retry_copy = [&](const group_name& parent) {
    return newest_copy(cluster, broker, retry_topic_of(parent), message.msg_id()).has_value();
  };
  switch (exclusion_of(group, place_of(message), stored_settings, has_retry_copy)) {
    case exclusion::none: break;
    case exclusion::filtered: return message_state::filtered;
    case exclusion::other_lane: return message_state::other_lane;
    case exclusion::unknown_lane: return message_state::passed;
    case exclusion::skipped: return message_state::skipped;
  }
  return std::nullopt;
}

/// `has_passed`: the group's offset is behind the message.
message_mark mark_of(const cluster_questions& cluster, const broker_info& broker,
                     const group_summary& group, const received_message& message, bool has_passed) {
  const auto excluded = excluded_state(cluster, broker, group, message);
  if (!has_passed && (!excluded || excluded == message_state::passed))
    return {group.group, message_state::waits};
  if (excluded == message_state::filtered || excluded == message_state::skipped)
    return {group.group, *excluded};
  // A lane may have failed on a message before its parent got it as a retry.
  const auto own = after_delivery(cluster, broker, group.group, message.msg_id());
  const bool has_had_it =
    own.state == message_state::given_up || own.state == message_state::comes_again;
  return !excluded || has_had_it ? own : message_mark{group.group, *excluded};
}

std::vector<message_mark> marks_of(const cluster_questions& cluster, const broker_info& broker,
                                   const received_message& message) {
  std::vector<message_mark> marks;
  const auto place = place_of(message);
  const auto& queue = place.position.queue;
  const auto groups = cluster.ask_broker<group_list>(broker, list_groups{true}).groups;
  std::map<group_name, bool> has_passed;
  for (const auto& known : groups) {
    const auto is_its_topic = [&](const auto& one) { return one.topic == queue.topic; };
    const bool subscribes = std::ranges::any_of(known.subscriptions, is_its_topic);
    // There can be thousands of groups: only those that have to do with the topic are asked.
    if (!known.consumers || (!subscribes && std::ranges::none_of(known.topics, is_its_topic)))
      continue;
    const auto reached = committed_offset(cluster, broker, known.group, queue);
    if (reached == no_offset && !subscribes) continue; // it has not begun in this queue
    has_passed.try_emplace(known.group, reached > place.position.offset);
    if (const auto lane =
          closed_lane_of(known.group, settings_at(cluster, broker, known.group), place))
      has_passed[*lane] = true;
  }
  for (const auto& known : groups)
    if (const auto found = has_passed.find(known.group);
        known.consumers && found != has_passed.end())
      marks.push_back(mark_of(cluster, broker, known, message, found->second));
  return marks;
}

std::vector<traced_moment> traces_of(const cluster_questions& cluster, const std::string& id) {
  constexpr int traces_max = 1'000;
  std::vector<traced_moment> moments;
  const topic_name topic{std::string{trace_topic}};
  const auto known = cluster.ask_name_server<topic_overview>(describe_topics{}).topics;
  if (std::ranges::none_of(known, [&](const topic_summary& one) { return one.topic == topic; }))
    return moments;
  for (const auto& trace : query_messages(cluster, topic, id, traces_max, 0, INT64_MAX))
    for (auto& record : read_traces(trace.body()))
      if (record.message == id) moments.push_back({std::move(record), trace.born_host()});
  std::ranges::stable_sort(moments, {}, [](const traced_moment& one) { return one.what.at; });
  return moments;
}

} // namespace

message_life life_of(const cluster_questions& cluster, const std::string& id,
                     const topic_name& topic) {
  message_life life{view_message(cluster, id, topic), {}, {}};
  for (const auto& broker : cluster.masters({.broker = life.message.broker()}))
    life.groups = marks_of(cluster, broker, life.message);
  life.trace = traces_of(cluster, life.message.msg_id());
  add_repeats(cluster, life);
  return life;
}

} // namespace cafmq::administration
