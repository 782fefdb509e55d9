#include "actors/broker/store/store_stalls.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "actors/broker/store/queue_reading.hpp"
#include "messages/duration_text.hpp"
#include "messages/metadata_log.hpp"
#include "messages/names.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

/// The messages of a queue from one offset on.
struct backlog {
  std::int64_t count = 0;
  wall_time_ms age = 0; ///< of the first
};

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
             + duration_text(waiting.age) + "; start a consumer, or run cafmq group delete "
             + group});
  }

  void look_at_dead_letters(const stored_queue& queue, const std::string& group) {
    const auto& config = contents_.config;
    const std::chrono::milliseconds kept =
      std::max(config.dead_letter_reserved_time, config.file_reserved_time);
    const auto waiting =
      backlog_from(queue, consumers_.committed(group, queue.name).value_or(queue_offset{}));
    const auto left = kept.count() - waiting.age;
    if (waiting.count > 0 && left < std::min(dead_letter_notice, kept / 4).count())
      add({store_alert::expiring_dead_letters, waiting.count,
           "dead letters of group " + group + " begin to expire in "
             + duration_text(std::max<wall_time_ms>(left, 0))
             + " (deadLetterReservedTime); run cafmq dead-letter resend " + group
             + ", or export them"});
  }

  const store_contents& contents_;
  const consumer_positions& consumers_;
  const clock_jumps& clock_;
  wall_time_ms now_;
  std::vector<store_alert> found_;
};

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
  constexpr std::array<std::string_view, 2> prefixes{dead_letter_topic_prefix, retry_topic_prefix};
  static_assert(prefixes[0] < prefixes[1]);
  stall_search search{contents, consumers, clock, now};
  for (auto& alert : found_)
    search.add(std::move(alert));
  for (const auto prefix : prefixes)
    for (const auto& queue : contents.queues.with_prefix(prefix, next_, budget)) {
      search.look_at(*queue);
      next_ = {queue->name.topic, {queue->name.id.value + 1}};
      --budget;
    }
  found_ = search.take();
  return budget > 0;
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
         || name == half_ends_topic || name == parked_topic || name == metadata_topic;
}

} // namespace cafmq
