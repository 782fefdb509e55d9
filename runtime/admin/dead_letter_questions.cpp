#include "runtime/admin/dead_letter_questions.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <memory>

#include "actors/rules/name_rules.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

/// A group's letters on one broker. How far they were sent again is the group's offset there.
struct letter_box {
  std::size_t group; ///< which of those that were asked for
  broker_info broker;
  local_queue queue;
  queue_bounds bounds;
  queue_offset resent; ///< what lies before was sent again

  std::int64_t waiting() const { return bounds.max - std::max(resent, bounds.min); }
};

/// Of many groups on one broker. There can be thousands, so it is asked for all at once.
std::vector<letter_box> boxes_on(const cluster_questions& cluster, const broker_info& broker,
                                 const std::vector<group_name>& groups) {
  std::vector<letter_box> boxes;
  std::vector<get_topic_stats> questions;
  for (const auto& group : groups)
    questions.push_back({dead_letter_topic_of(group)});
  const auto stats = cluster.ask_many<topic_stats>(broker, questions);
  std::vector<fetch_offsets> progress;
  for (std::size_t i = 0; i < stats.size(); ++i) {
    if (!stats[i] && code_of(stats[i].error()) == errc::topic_not_exist) continue;
    if (!stats[i]) refuse(broker, stats[i].error());
    for (const auto& [id, bounds] : stats[i]->queues) {
      boxes.push_back({i, broker, {questions[i].topic, id}, bounds, no_offset});
      progress.push_back({groups[i], {boxes.back().queue}});
    }
  }
  const auto offsets = cluster.ask_many<committed_offsets>(broker, progress);
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    if (!offsets[i]) refuse(broker, offsets[i].error());
    if (!offsets[i]->positions.empty()) boxes[i].resent = offsets[i]->positions.front().offset;
  }
  return boxes;
}

std::vector<letter_box> boxes_of(const cluster_questions& cluster, const group_name& group) {
  std::vector<letter_box> boxes;
  for (const auto& broker : cluster.masters())
    std::ranges::move(boxes_on(cluster, broker, {group}), std::back_inserter(boxes));
  return boxes;
}

using visitor =
  std::function<void(const byte_block& records, std::uint32_t at, const record_view&)>;

/// Reads a box from an offset on; at most `count_max` letters. Returns where the next one is.
queue_offset read(const cluster_questions& cluster, const letter_box& box, queue_offset from,
                  std::int64_t count_max, const visitor& visit, std::size_t* bytes_left = nullptr) {
  pull_messages question;
  question.group.value = tools_group;
  question.client.value = cluster.core().id();
  question.topic = box.queue.topic;
  question.queue = box.queue.id;
  question.from = std::max(from, box.bounds.min);
  while (count_max > 0 && question.from < box.bounds.max
         && (bytes_left == nullptr || *bytes_left > 0)) {
    question.count_max =
      static_cast<std::int32_t>(std::min<std::int64_t>(count_max, pull_count_limit));
    const auto found = cluster.ask_broker<pulled_messages>(box.broker, question);
    if (found.next <= question.from) break;
    if (bytes_left != nullptr) *bytes_left -= std::min(*bytes_left, found.records.size());
    std::uint32_t at = 0;
    for_each_record(found.records.span(), [&](const record_view& record) {
      visit(found.records, at, record);
      at += static_cast<std::uint32_t>(record.size);
      --count_max;
    });
    question.from = found.next;
  }
  return question.from;
}

/// The group gets or has got the newer value of the key, which this one would replace.
bool is_superseded(const cluster_questions& cluster, const record_view& letter,
                   std::map<topic_name, bool>& is_topic_compacted) {
  const topic_name topic{std::string{find_property(letter.properties, property::retry_topic)}};
  const std::string key{find_property(letter.properties, property::keys)};
  if (topic.value.empty() || key.empty()) return false;
  if (!is_topic_compacted.contains(topic))
    is_topic_compacted[topic] = is_compacted_anywhere(cluster, topic);
  const auto newest = is_topic_compacted[topic] ? newest_of_key(cluster, topic, key) : std::nullopt;
  // Without any, the key was deleted, and its tombstone has expired.
  return is_topic_compacted[topic]
         && (!newest
             || newest->message.property(property::unique_key)
                  != find_property(letter.properties, property::unique_key));
}

} // namespace

dead_letter_overview dead_letter_counts(const cluster_questions& cluster) {
  dead_letter_overview all;
  std::vector<group_name> groups;
  const std::string any_group = "*";
  for (const auto& [topic, queues, missing] :
       topic_summaries(cluster, dead_letter_topic_of({any_group}).value, true)) {
    groups.push_back({topic.value.substr(dead_letter_topic_prefix.size())});
    all.groups.push_back({groups.back(), 0, 0});
  }
  all.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    for (const auto& box : boxes_on(cluster, broker, groups)) {
      all.groups[box.group].waiting += box.waiting();
      all.groups[box.group].all += box.bounds.max - box.bounds.min;
    }
  });
  return all;
}

std::vector<received_message> dead_letters(const cluster_questions& cluster,
                                           const group_name& group, std::int64_t count_max,
                                           bool with_resent, std::size_t bytes_max) {
  std::vector<received_message> letters;
  for (const auto& box : boxes_of(cluster, group)) {
    const auto name = std::make_shared<const std::string>(box.broker.name.value);
    read(
      cluster, box, with_resent ? box.bounds.min : box.resent, count_max - std::ssize(letters),
      [&](const byte_block& records, std::uint32_t at, const record_view&) {
        letters.emplace_back(records, at, name);
      },
      &bytes_max);
  }
  return letters;
}

/// Each goes back to the group as after a failure, and begins to count anew. What was sent is noted
/// at once, so that a call that fails can be repeated.
std::int64_t resend_dead_letters(const cluster_questions& cluster, const group_name& group,
                                 std::int64_t count_max) {
  constexpr std::int64_t noted_each = 100;
  constexpr std::int32_t shortest_delay = 1;
  std::int64_t sent = 0;
  std::map<topic_name, bool> is_topic_compacted;
  for (const auto& box : boxes_of(cluster, group)) {
    auto from = std::max(box.resent, box.bounds.min);
    while (sent < count_max && from < box.bounds.max) {
      const auto next =
        read(cluster, box, from, std::min(count_max - sent, noted_each),
             [&](const byte_block& records, std::uint32_t at, const record_view& record) {
               if (is_superseded(cluster, record, is_topic_compacted)) return;
               const auto bytes = records.span().subspan(at, static_cast<std::size_t>(record.size));
               cluster.ask_broker<send_receipt>(
                 box.broker, return_messages{group, byte_block{{bytes.begin(), bytes.end()}}, 0,
                                             shortest_delay, -1});
               ++sent;
             });
      if (next <= from) break;
      from = next;
      cluster.ask_broker<offsets_committed>(
        box.broker, commit_offsets{group, {cluster.core().id()}, {{box.queue, from}}});
    }
  }
  return sent;
}

} // namespace cafmq::administration
