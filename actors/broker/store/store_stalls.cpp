#include "actors/broker/store/store_stalls.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/unread_messages.hpp"
#include "actors/rules/advised_command.hpp"
#include "actors/rules/retention_time.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/duration_text.hpp"
#include "messages/metadata_log.hpp"
#include "messages/names.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

using backlog = backlog_search::backlog;

class stall_search {
public:
  stall_search(const store_contents& contents, const consumer_positions& consumers,
               const clock_jumps& clock, wall_time_ms now)
      : contents_(contents), consumers_(consumers), clock_(clock), now_(now) {}

  void look_at(const stored_queue& queue) {
    const auto& topic = queue.name.topic;
    if (topic.value == schedule_topic) look_at_level(queue);
    if (is_retry_topic(topic))
      look_at_retries(queue, topic.value.substr(retry_topic_prefix.size()));
    if (is_dead_letter_topic(topic))
      look_at_dead_letters(queue, topic.value.substr(dead_letter_topic_prefix.size()));
  }

  /// The messages that stay because they are unread, and their slowest group.
  std::pair<group_name, backlog> unread_in(const stored_queue& queue) const {
    const auto& config = contents_.config;
    const auto& topic = queue.name.topic;
    if (!keeps_unread(consumers_, config, topic) || consumers_.is_compacted(topic)) return {};
    const auto first = consumers_.first_unread(queue.name);
    const bool has_light_queues = may_feed_light_queues(contents_, topic);
    const bool has_no_group = first && first->group.value.empty();
    std::pair<group_name, backlog> result;
    if (has_light_queues) result = unread_in_light_queues(queue, has_no_group);
    if (!first || (has_light_queues && has_no_group)) return result;
    auto waiting = backlog_from(queue, first->offset);
    // The start in the tier is older than the retention only if it has the first unread message.
    if (const auto uploaded = contents_.sealed.uploaded(queue);
        uploaded.entry != nullptr && first->offset < uploaded.entry->end)
      if (const auto age = clock_.age(uploaded.entry->first_time, now_);
          age > (retention_with_tier(config) + old_unread_after).count())
        waiting = {queue.units.max() - std::max(first->offset, uploaded.entry->first), age};
    return waiting.age >= result.second.age ? std::pair{first->group, waiting} : result;
  }

  /// The first finding of a kind gives the sentence, and the others add to its count.
  void add(store_alert alert) {
    const auto same = std::ranges::find(found_, alert.kind, &store_alert::kind);
    if (same == found_.end())
      found_.push_back(std::move(alert));
    else
      same->messages += alert.messages;
  }
  std::vector<store_alert> take() { return std::move(found_); }

private:
  backlog backlog_from(const stored_queue& queue, queue_offset from) const {
    backlog result;
    if (from >= queue.units.max()) return result;
    static_cast<void>(
      for_each_unit(contents_, queue.name, from, [&](queue_offset offset, const queue_unit& unit) {
        if (const auto first = read_record(contents_, unit.position))
          result = {queue.units.max() - offset, clock_.age(first->record.store_timestamp, now_)};
        return false;
      }));
    return result;
  }

  /// Consumed messages expire, so an old unread one is among the queue's first.
  std::pair<group_name, backlog> unread_in_light_queues(const stored_queue& queue,
                                                        bool has_no_group) const {
    constexpr int examined_max = 64;
    std::pair<group_name, backlog> result;
    int examined = 0;
    const auto examine = [&](queue_offset, const queue_unit& unit) {
      if (const auto found = read_record(contents_, unit.position)) {
        const auto reading = light_reading_of(consumers_, found->record);
        const bool is_unread = reading.has_readers ? !reading.waiting.value.empty() : has_no_group;
        if (is_unread && result.second.count == 0)
          result = {reading.waiting, {0, clock_.age(found->record.store_timestamp, now_)}};
        if (is_unread && reading.waiting == result.first) ++result.second.count;
      }
      return ++examined < examined_max;
    };
    static_cast<void>(for_each_unit(contents_, queue.name, {}, examine));
    return result;
  }

  void look_at_level(const stored_queue& queue) {
    const auto level = queue.name.id.value + 1;
    const auto waiting = backlog_from(
      queue, consumers_.committed(schedule_group, queue.name).value_or(queue_offset{}));
    const auto late = waiting.age - contents_.delays.delay(std::max(level, 1)).count();
    if (late > overdue_after.count())
      add({store_alert::overdue_delays, waiting.count,
           "messages of delay level " + std::to_string(level) + " are overdue by "
             + duration_text(late) + "; check that the broker accepts messages"});
  }

  void look_at_retries(const stored_queue& queue, const std::string& group) {
    const auto from = consumers_.committed(group, queue.name);
    const auto waiting = from ? backlog_from(queue, *from) : backlog{};
    if (waiting.age > unread_retry_after.count())
      add({store_alert::unread_retries, waiting.count,
           "group " + group + " has not consumed " + std::to_string(waiting.count) + " retries for "
             + duration_text(waiting.age) + "; start a consumer, or run "
             + advised_command("group delete", {group})});
  }

  void look_at_dead_letters(const stored_queue& queue, const std::string& group) {
    const auto& config = contents_.config;
    if (!has_dead_letter_retention(config)) return;
    const std::chrono::milliseconds kept =
      std::max(dead_letter_retention(config), local_retention(config));
    const auto waiting =
      backlog_from(queue, consumers_.committed(group, queue.name).value_or(queue_offset{}));
    const auto left = kept.count() - waiting.age;
    if (waiting.count > 0 && left < std::min(dead_letter_notice, kept / 4).count())
      add({store_alert::expiring_dead_letters, waiting.count,
           "dead letters of group " + group + " begin to expire in "
             + duration_text(std::max<wall_time_ms>(left, 0)) + " (deadLetterReservedTime); run "
             + advised_command("dead-letter resend", {group}) + ", or export them"});
  }

  const store_contents& contents_;
  const consumer_positions& consumers_;
  const clock_jumps& clock_;
  wall_time_ms now_;
  std::vector<store_alert> found_;
};

std::string old_unread_text(const topic_name& topic, const group_name& group,
                            const backlog& waiting) {
  const auto messages =
    " messages of topic " + topic.value + " for " + duration_text(waiting.age) + ", so they stay";
  const auto retention = advised_command("topic update", {topic.value}, "--retention TIME");
  if (is_dead_letter_topic(topic)) {
    const auto owner = topic.value.substr(dead_letter_topic_prefix.size());
    return "dead letters of group " + owner + " have waited for " + duration_text(waiting.age)
           + ", and do not expire; run " + advised_command("dead-letter resend", {owner})
           + ", or set deadLetterReservedTime";
  }
  if (group.value.empty())
    return "no group has consumed" + messages + "; start a consumer, delete the topic, or run "
           + retention;
  return "group " + group.value + " has not consumed" + messages + "; start its consumers, or run "
         + advised_command("group delete", {group.value}) + " or " + retention;
}

/// The offset before which a group has read everything, or will get it from the retained records.
queue_offset read_until(const group_progress& group, const queue_position& position) {
  const auto popped = std::ranges::find(group.popped, position.queue, &pop_progress::queue);
  return popped == group.popped.end() ? position.offset : std::max(position.offset, popped->next);
}

} // namespace

std::vector<store_alert> find_stalls(const store_contents& contents,
                                     const consumer_positions& consumers, const clock_jumps& clock,
                                     wall_time_ms now, wall_time_ms next_timer) {
  stall_search search{contents, consumers, clock, now};
  if (next_timer != 0 && now - next_timer > overdue_after.count())
    search.add({store_alert::overdue_timers, 1,
                "timed messages are overdue by " + duration_text(now - next_timer)
                  + "; check that the broker accepts messages"});
  for (const auto& queue : contents.queues.of_topic(schedule_topic))
    search.look_at(*queue);
  return search.take();
}

bool backlog_search::advance(const store_contents& contents, const consumer_positions& consumers,
                             const clock_jumps& clock, wall_time_ms now, std::size_t budget) {
  const bool is_filling =
    contents.directory.used_percent() >= contents.config.disk_max_used_space_ratio;
  stall_search search{contents, consumers, clock, now};
  for (auto& alert : found_)
    search.add(std::move(alert));
  constexpr std::size_t groups_per_step = 50;
  std::size_t work = 0;
  for (const auto& queue : contents.queues.with_prefix("", next_, budget)) {
    if (work >= budget) break;
    const auto& topic = queue->name.topic;
    if (topic.value != schedule_topic) search.look_at(*queue);
    const auto old_after = is_filling                    ? unread_retry_after
                           : is_dead_letter_topic(topic) ? consumed_dead_letter_time
                                                         : old_unread_after;
    if (const auto [group, waiting] = search.unread_in(*queue); waiting.age > old_after.count()) {
      auto& sum = unread_[{topic, group}];
      sum = {sum.count + waiting.count, std::max(sum.age, waiting.age)};
    }
    next_ = {topic, {queue->name.id.value + 1}};
    work += 1 + consumers.reader_count(topic) / groups_per_step;
  }
  while (unread_.size() > old_unread_alerts_max)
    unread_.erase(
      std::ranges::min_element(unread_, {}, [](const auto& one) { return one.second.age; }));
  found_ = search.take();
  return work < budget;
}

std::vector<store_alert> backlog_search::found() const {
  auto result = found_;
  for (const auto& [reader, waiting] : unread_) {
    const auto& [topic, group] = reader;
    result.push_back({store_alert::old_unread, waiting.count,
                      old_unread_text(topic, group, waiting), topic, group});
  }
  return result;
}

std::vector<store_alert> find_unread(const consumer_positions& consumers, const local_queue& queue,
                                     queue_offset begin, queue_offset end) {
  std::vector<store_alert> found;
  if (outlives_segments(queue.topic) || consumers.is_compacted(queue.topic)) return found;
  for (const auto* reader : consumers.readers_of(queue.topic)) {
    const auto& group = *reader;
    const auto position =
      std::ranges::lower_bound(group.offsets, queue, {}, &queue_position::queue);
    const bool has_begun = position != group.offsets.end() && position->queue == queue;
    // A group that is offline has no offset in a queue that its topic has got since.
    const bool reads_topic =
      position != group.offsets.begin() && std::prev(position)->queue.topic == queue.topic;
    if (!has_begun && !reads_topic) continue;
    const auto first = has_begun ? std::max(begin, read_until(group, *position)) : begin;
    if (const auto count = end - first; count > 0)
      found.push_back(
        {store_alert::expired_unread, count,
         "messages of topic " + queue.topic.value + " expired before group " + group.group.value
           + " consumed them; raise "
           + (consumers.retention(queue.topic) ? "the topic's retention" : "fileReservedTime")
           + ", or delete the group if it is unused"});
  }
  return found;
}

bool outlives_segments(const topic_name& topic) {
  const auto& name = topic.value;
  return is_retry_topic(topic) || is_dead_letter_topic(topic) || name == timer_topic
         || name == timer_marks_topic || name == schedule_topic || name == half_topic
         || name == half_ends_topic || name == parked_topic || name == metadata_topic
         || name == repeats_topic;
}

} // namespace cafmq
