#include "runtime/admin/pending_retries.hpp"

#include <algorithm>
#include <chrono>

#include "messages/admin/broker_status.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"
#include "runtime/admin/group_facts.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/message_cursor.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

constexpr std::chrono::milliseconds retry_search_time{2'000};
constexpr std::int64_t searched_retry_topics_max = 100;

void add_scheduled_retries(const cluster_questions& cluster,
                           const std::vector<broker_info>& masters, const topic_name& topic,
                           retrying_groups& found) {
  if (std::ranges::all_of(masters, [&](const broker_info& broker) {
        const auto status = cluster.try_broker<broker_status>(broker, get_broker_status{});
        return status && status->scheduled_retries == 0;
      }))
    return;
  const auto note = [&](const received_message& one) {
    if (auto group = owner_of_copy(one); !group.value.empty() && application_topic_of(one) == topic)
      found.groups.insert(std::move(group));
    return false;
  };
  found.is_whole &= message_cursor{cluster, {.topic = {}, .due = time_range{}, .accepts = note}}
                      .read({.time = retry_search_time}, [](const listed_message&) {})
                      .is_whole();
}

/// Those whose retry topics may have unread messages.
std::vector<group_name> groups_behind_in(const cluster_questions& cluster,
                                         const std::vector<topic_summary>& retry_topics) {
  std::vector<group_name> behind;
  for (const auto& one : groups(cluster, false).groups) {
    const auto topic = retry_topic_of(one.group);
    const auto lag = std::ranges::find(one.topics, topic, &topic_lag::topic);
    if (one.consumers && (lag == one.topics.end() || lag->messages > 0)
        && std::ranges::count(retry_topics, topic, &topic_summary::topic) > 0)
      behind.push_back(one.group);
  }
  return behind;
}

void add_unread_retries(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                        const topic_name& topic, std::vector<group_name> behind,
                        retrying_groups& found) {
  std::erase_if(behind, [&](const group_name& one) { return found.groups.contains(one); });
  if (std::ssize(behind) > searched_retry_topics_max) {
    behind.resize(searched_retry_topics_max);
    found.is_whole = false;
  }
  const auto is_of_topic = [&](const received_message& one) {
    return application_topic_of(one) == topic;
  };
  for (const auto& group : behind) {
    message_query unread{.topic = retry_topic_of(group), .accepts = is_of_topic};
    for (const auto& broker : masters)
      unread.first_offsets[{unread.topic, broker.name, {0}}] =
        committed_offset(cluster, broker, group, {unread.topic, {0}}).value;
    const auto end = message_cursor{cluster, std::move(unread)}.read(
      {.count = 1, .time = retry_search_time / std::ssize(behind)}, [](const listed_message&) {});
    if (end.count > 0)
      found.groups.insert(group);
    else
      found.is_whole &= end.is_whole();
  }
}

} // namespace

retrying_groups groups_with_retries(const cluster_questions& cluster, const topic_name& topic) {
  retrying_groups found;
  try {
    const auto retry_topics = topic_summaries(cluster, retry_topic_of({"*"}).value, true);
    if (retry_topics.empty()) return found;
    const auto masters = cluster.find_masters().there;
    // In the order in which a retry moves.
    add_scheduled_retries(cluster, masters, topic, found);
    add_unread_retries(cluster, masters, topic, groups_behind_in(cluster, retry_topics), found);
  } catch (const refused&) {
    found.is_whole = false;
  }
  return found;
}

} // namespace cafmq::administration
