#include "actors/broker/store/sealed/pending_sizes.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <utility>

#include "actors/broker/store/queue_reading.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/half_notes.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/retry_origin.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

bool holds_deferred(std::string_view topic) {
  return topic == timer_topic || topic == schedule_topic || topic == half_topic
         || topic == parked_topic;
}

/// The topic that a producer has sent the message to. Empty: it is a recall or a decision.
std::string charged_topic_of(const record_view& record) {
  auto topic =
    holds_deferred(record.topic) ? own_topic_of(record.properties) : std::string{record.topic};
  if (!has_trusted_origin(topic)) return topic;
  const auto origin = find_property(record.properties, property::retry_topic);
  return has_trusted_origin(origin) ? "" : std::string{origin};
}

std::optional<stored_record> newest_record(const store_contents& contents, std::string_view topic) {
  const auto queue = contents.queues.find(topic, {0});
  if (!queue || queue->units.shown_max().value == 0) return std::nullopt;
  return read_record(contents, queue->name, queue->units.shown_max() + -1);
}

std::vector<std::shared_ptr<stored_queue>> queues_for_other_topics(const store_contents& contents) {
  std::vector<std::shared_ptr<stored_queue>> all;
  const auto add = [&](const auto& more) { all.insert(all.end(), more.begin(), more.end()); };
  for (const std::string_view topic : {timer_topic, schedule_topic, half_topic, parked_topic})
    add(contents.queues.of_topic(topic));
  for (const std::string_view prefix : {retry_topic_prefix, dead_letter_topic_prefix})
    add(contents.queues.with_prefix(prefix, {}, SIZE_MAX));
  return all;
}

} // namespace

bool waits_for_deleted_topic(const record_view& record, const topic_deletions& deletions) {
  // An open transaction needs its record until it has ended.
  return !deletions.log_ends.empty() && holds_deferred(record.topic) && record.topic != half_topic
         && deletions.covers(own_topic_of(record.properties), record.position);
}

struct pending_sizes::pass {
  const store_contents& contents;
  unit_budget& budget;
  log_position end;
  topic_deletions deletions;
  consumer_positions consumers{};
  timer_mark mark{};
  settled_halves settled{};
};

void pending_sizes::use_positions(const consumer_positions& consumers) {
  const std::lock_guard lock{mutex_};
  consumers_ = consumers;
}

bool pending_sizes::advance(const store_contents& contents, unit_budget& budget) {
  const std::unique_lock running{pass_mutex_, std::try_to_lock};
  return running && run_pass(contents, budget);
}

bool pending_sizes::catch_up(const store_contents& contents, unit_budget& budget) {
  const std::lock_guard running{pass_mutex_};
  return run_pass(contents, budget);
}

bool pending_sizes::run_pass(const store_contents& contents, unit_budget& budget) {
  pass now{contents, budget, {contents.log_end.load()}, contents.deletions.shared()};
  if (const auto found = newest_record(contents, timer_marks_topic))
    now.mark = read_timer_mark(found->record.body, found->record.properties).value_or(now.mark);
  if (const auto found = newest_record(contents, half_ends_topic))
    now.settled = read_note(found->record).settled.value_or(now.settled);
  {
    const std::lock_guard lock{mutex_};
    now.consumers = consumers_;
    mark_ = now.mark;
    first_open_half_ = now.settled.halves;
    std::erase_if(by_topic_, [&](const auto& one) {
      return now.deletions.covers(one.first, owners_[one.second].first);
    });
  }
  const auto queues = queues_for_other_topics(contents);
  for (auto at = sources_.begin(); at != sources_.end();) {
    const auto queue = contents.queues.find(at->first.topic.value, at->first.id);
    const bool is_same = queue && queue == at->second.queue.lock()
                         && queue->units.sizes.version() == at->second.version;
    if (!is_same) clear(at->second);
    if (!is_same && at->first.topic.value == half_topic) notes_.next = {};
    at = is_same ? std::next(at) : sources_.erase(at);
  }
  bool is_complete = true;
  for (const auto& queue : queues) {
    const auto known = sources_.find(queue->name);
    // Most retry queues are consumed, and need no memory.
    if (known == sources_.end() && first_open(now, queue->name) >= queue->units.max()) continue;
    auto& one = known != sources_.end() ? known->second : sources_[queue->name];
    if (known == sources_.end()) one = {queue, queue->units.sizes.version(), {}, {}};
    is_complete &= advance(now, queue->name, one);
  }
  if (is_complete) counted_until_ = now.end.value;
  return is_complete;
}

bool pending_sizes::advance(pass& now, const local_queue& name, source& one) {
  const auto first = first_open(now, name);
  if (!first) return false;
  if (!subtract_finished(now, name.topic.value == timer_topic, *first, one)) return false;
  if (const auto queue = one.queue.lock())
    one.next = std::max(one.next, std::min(*first, queue->units.shown_max()));
  return read_new(now, name, one) && (name.topic.value != half_topic || read_notes(now, one));
}

/// nullopt: it is not known yet.
std::optional<queue_offset> pending_sizes::first_open(const pass& now,
                                                      const local_queue& queue) const {
  const auto& topic = queue.topic.value;
  if (topic == timer_topic) return now.mark.first;
  if (topic == half_topic) return now.settled.halves;
  if (topic == parked_topic) return queue_offset{};
  const auto& consumers = now.consumers;
  if (!consumers.is_known()) return std::nullopt;
  if (topic == schedule_topic)
    return consumers.committed(schedule_group, queue).value_or(queue_offset{});
  constexpr queue_offset none{INT64_MAX};
  if (is_retry_topic(queue.topic))
    return consumers.committed(topic.substr(retry_topic_prefix.size()), queue).value_or(none);
  auto first = none; // dead letters can expire
  static_cast<void>(for_each_unit(now.contents, queue, {}, [&](queue_offset offset, const auto&) {
    first = offset;
    return false;
  }));
  return std::max(first, consumers.first_unread(queue).value_or(unread_start{}).offset);
}

bool pending_sizes::subtract_finished(pass& now, bool is_timer, queue_offset first, source& one) {
  auto& open = one.open;
  while (!open.empty()) {
    auto& oldest = open.front();
    if (oldest.offset >= first && oldest.bytes > 0
        && !(is_timer && now.mark.covers(oldest.offset, oldest.due)))
      break;
    if (--now.budget < 0) return false;
    subtract(oldest);
    if (is_timer) std::ranges::pop_heap(open, std::greater{}, &entry::due);
    is_timer ? open.pop_back() : open.pop_front();
  }
  return true;
}

bool pending_sizes::read_new(pass& now, const local_queue& name, source& one) {
  const bool is_timer = name.topic.value == timer_topic;
  bool is_complete = true;
  const auto take = [&](queue_offset offset, const queue_unit& unit) {
    if (unit.position >= now.end) return false;
    if (--now.budget < 0) return is_complete = false;
    one.next = offset + 1;
    if (const auto due = std::abs(unit.tags_code);
        is_timer && due >= timer_due_min && now.mark.covers(offset, due))
      return true;
    now.budget -= units_per_record;
    if (const auto found = read_record(now.contents, unit.position)) add(now, found->record, one);
    return true;
  };
  return for_each_unit(now.contents, name, one.next, take) && is_complete;
}

/// A note lies behind the half messages that it names, which are therefore counted.
bool pending_sizes::read_notes(pass& now, source& halves) {
  const auto queue = now.contents.queues.find(half_ends_topic, {0});
  if (!queue) return true;
  const auto version = queue->units.sizes.version();
  if (std::exchange(notes_.version, version) != version) notes_.next = {};
  bool is_complete = true;
  const auto take = [&](queue_offset offset, const queue_unit& unit) {
    if (unit.position >= now.end) return false;
    if ((now.budget -= units_per_record) < 0) return is_complete = false;
    notes_.next = offset + 1;
    if (const auto found = read_record(now.contents, unit.position))
      for (const auto& ended : read_note(found->record).ended) {
        subtract_at(halves, ended.at);
        --now.budget;
      }
    return true;
  };
  return for_each_unit(now.contents, queue->name, std::max(notes_.next, now.settled.notes), take)
         && is_complete;
}

void pending_sizes::add(const pass& now, const record_view& record, source& to) {
  if (const auto decided = record.topic == parked_topic ? parked_decision_of(record) : std::nullopt)
    return subtract_at(to, decided->parked);
  const bool is_timer = record.topic == timer_topic;
  const auto due = is_timer ? timer_code(record.properties) : 0;
  const auto topic = charged_topic_of(record);
  if (topic.empty() || now.deletions.covers(topic, record.position)
      || waits_for_deleted_topic(record, now.deletions)
      || (is_timer && now.mark.covers(record.offset, due)))
    return;
  const std::lock_guard lock{mutex_};
  const auto [known, is_new] = by_topic_.try_emplace(topic);
  if (is_new) {
    if (unused_owners_.empty()) {
      unused_owners_.push_back(static_cast<std::uint32_t>(owners_.size()));
      owners_.emplace_back();
    }
    known->second = unused_owners_.back();
    unused_owners_.pop_back();
    owners_[known->second] = {topic, record.position};
  }
  auto& sum = owners_[known->second];
  sum.first = std::min(sum.first, record.position);
  sum.bytes += record.size;
  ++sum.records;
  to.open.push_back({record.offset, due, record.size, known->second});
  if (is_timer) std::ranges::push_heap(to.open, std::greater{}, &entry::due);
}

void pending_sizes::subtract(entry& one) {
  if (one.bytes == 0) return;
  const std::lock_guard lock{mutex_};
  auto& sum = owners_[one.owner];
  sum.bytes -= std::exchange(one.bytes, 0);
  if (--sum.records > 0) return;
  if (const auto named = by_topic_.find(sum.topic);
      named != by_topic_.end() && named->second == one.owner)
    by_topic_.erase(named);
  unused_owners_.push_back(one.owner);
}

void pending_sizes::subtract_at(source& one, queue_offset offset) {
  const auto found = std::ranges::lower_bound(one.open, offset, {}, &entry::offset);
  if (found != one.open.end() && found->offset == offset) subtract(*found);
}

void pending_sizes::clear(source& one) {
  for (auto& open : one.open)
    subtract(open);
}

std::int64_t pending_sizes::bytes_of(std::string_view topic) const {
  const std::lock_guard lock{mutex_};
  const auto found = by_topic_.find(topic);
  return found == by_topic_.end() ? 0 : owners_[found->second].bytes;
}

std::map<topic_name, std::int64_t> pending_sizes::all() const {
  std::map<topic_name, std::int64_t> result;
  const std::lock_guard lock{mutex_};
  for (const auto& [topic, index] : by_topic_)
    result.emplace(topic_name{topic}, owners_[index].bytes);
  return result;
}

bool pending_sizes::has_limits() const {
  const std::lock_guard lock{mutex_};
  return !consumers_.policies()->size_limits.empty();
}

bool pending_sizes::has_expired(const record_view& record, const topic_deletions& deletions) const {
  const local_queue queue{{std::string{record.topic}}, record.queue};
  if (!holds_deferred(record.topic) && !is_retry_topic(queue.topic)) return false;
  if (waits_for_deleted_topic(record, deletions)) return true;
  const topic_name topic{charged_topic_of(record)};
  const std::lock_guard lock{mutex_};
  if (!consumers_.policies()->size_limits.contains(topic)
      && !deletions.covers(topic.value, record.position))
    return false;
  if (record.topic == timer_topic)
    return mark_.covers(record.offset, timer_code(record.properties));
  if (record.topic == half_topic) return record.offset < first_open_half_;
  if (record.topic == parked_topic) return false;
  const auto group = record.topic == schedule_topic
                       ? std::string_view{schedule_group}
                       : record.topic.substr(retry_topic_prefix.size());
  return record.offset < consumers_.committed(group, queue).value_or(queue_offset{});
}

} // namespace cafmq
