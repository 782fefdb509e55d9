#include "actors/broker/store/indexes/repeat_index.hpp"

#include <algorithm>
#include <functional>

#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/log/segmented_log.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/deduplication.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

constexpr wall_time_ms marked_span_ms = 1'000;
/// Four times as long as the default checks take.
constexpr wall_time_ms open_transaction_ms = 1'800'000;

} // namespace

std::uint64_t repeat_hash(repeat_name name, std::string_view topic, std::string_view value) {
  constexpr std::uint64_t odd = 0x9E37'79B9'7F4A'7C15;
  const std::hash<std::string_view> hash;
  return (hash(topic) + static_cast<std::uint64_t>(name)) * odd ^ hash(value);
}

std::uint64_t id_hash_of(const record_view& record) {
  const auto id = find_property(record.properties, property::unique_key);
  return repeat_hash(repeat_name::id, sent_topic_of(record), id)
         + std::hash<std::string_view>{}(record.body);
}

void repeat_index::span_list::add(const record_view& record, wall_time_ms until) {
  const auto time = record.store_timestamp;
  auto next = spans_.end();
  if (!spans_.empty() && record.position < spans_.back().first) // it is repaired
    next = std::ranges::upper_bound(spans_, record.position, {}, &span::first);
  if (next == spans_.begin() || time - (next - 1)->begun >= marked_span_ms)
    spans_.insert(next, {record.position, time, until});
  else
    (next - 1)->until = std::max((next - 1)->until, until);
}

void repeat_index::span_list::truncate(log_position end) {
  while (!spans_.empty() && spans_.back().first >= end)
    spans_.pop_back();
}

void repeat_index::span_list::expire(wall_time_ms now) {
  while (!spans_.empty() && spans_.front().until <= now)
    spans_.pop_front();
}

void repeat_index::add(const record_view& record) {
  const auto time = record.store_timestamp;
  if ((record.sys_flag & sys_flag::repeat_mark_mask) == 0) {
    // Any key that is held now can be that of its timer.
    if (const auto recall = time < keys_until_ ? recall_by(record) : std::nullopt)
      keys_.add(repeat_hash(repeat_name::recall, {}, recall->name), record.position, keys_until_,
                time);
    return;
  }
  const auto mark = mark_of(record);
  if (mark.window.count() > 0)
    add_key(record, time + std::chrono::milliseconds{mark.window}.count());
  if (!mark.expects_retry) return;
  const auto until = time + std::chrono::milliseconds{retry_window}.count();
  ids_.add(id_hash_of(record), record.position, until, time);
  id_spans_.add(record, until);
  if (mark.sender_code == 0) late_attempts_until_ = until;
}

void repeat_index::add_key(const record_view& record, wall_time_ms until) {
  const bool is_half = record.topic == half_topic;
  const auto topic = sent_topic_of(record);
  const auto name = is_half                              ? repeat_name::half_key
                    : referred_broker_of(record).empty() ? repeat_name::key
                                                         : repeat_name::referral;
  keys_.add(repeat_hash(name, topic, deduplication_key_in(record.properties)), record.position,
            until, record.store_timestamp);
  key_spans_.add(record, until);
  keys_until_ = std::max(keys_until_, until);
  if (is_half) halves_until_ = std::max(halves_until_, until);
  if (record.position.value < shared_->first_position.load(std::memory_order_relaxed))
    shared_->first_position = record.position.value;
  if (is_half) until += open_transaction_ms; // its window begins with the commit
  if (until <= told_until_ && topic == told_topic_) return;
  told_topic_ = topic;
  told_until_ = until + marked_span_ms;
  shared_->extend(topic, told_until_);
}

void repeat_index::load(const segmented_log& log, log_position from, log_position end) {
  const readable_log readable{[&](log_position at) { return log.written(at); }, log.begin(),
                              log.capacity(), log.segment_bytes()};
  for (auto at = std::max(from, log.begin()); at < end;) {
    const auto reading = log.read(at);
    const auto begin = at;
    auto rest = log.written(at);
    auto one = check_record(rest);
    for (; at < end && one.kind == record_kind::valid && one.record.position == at;
         one = check_record(rest)) {
      add(one.record);
      at = at + one.size;
      rest = rest.subspan(static_cast<std::size_t>(one.size));
    }
    if (reading.file)
      reading.file->release(reading.bytes.first(static_cast<std::size_t>(at - begin)));
    if (at >= end) break;
    at = one.kind == record_kind::blank ? readable.next_segment(at)
                                        : std::max(at + 1, log_behind(readable, at).value_or(end));
  }
}

void repeat_index::truncate(log_position end) {
  expected_end_ = {INT64_MAX};
  ids_.truncate(end);
  keys_.truncate(end);
  id_spans_.truncate(end);
  key_spans_.truncate(end);
  shared_->first_position = first_key().value;
}

void repeat_index::expire(wall_time_ms now) {
  ids_.expire_some(now);
  keys_.expire_some(now);
  id_spans_.expire(now);
  const auto former = first_key();
  key_spans_.expire(now);
  if (first_key() == former) return;
  shared_->first_position = first_key().value;
  shared_->expire(now);
  told_until_ = 0;
}

} // namespace cafmq
