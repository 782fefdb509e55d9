#include "actors/broker/store/indexes/key_holders.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/half_notes.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/deduplication.hpp"

namespace cafmq {

namespace {

std::vector<stored_record> records_with_key(const store_contents& contents, repeat_name name,
                                            const key_query& query) {
  std::vector<stored_record> result;
  for (const auto position :
       contents.repeats.keys().find(repeat_hash(name, query.topic, query.key))) {
    auto found = read_first_copy(contents, position);
    if (!found) continue;
    const auto& record = found->record;
    const std::chrono::milliseconds age{query.now - first_copy_of(record).store_timestamp};
    const auto held = held_window_of(record);
    const auto window = name == repeat_name::half_key ? held : std::min(query.window, held);
    if (window.count() > 0 && (age < window || planted(bug::keep_expired_key))
        && (record.topic == half_topic) == (name == repeat_name::half_key)
        && sent_topic_of(record) == query.topic
        && deduplication_key_in(record.properties) == query.key)
      result.push_back(std::move(*found));
  }
  return result;
}

std::string_view referred_key_of(const record_view& sent) {
  return deduplication_key_in(sent.properties).substr(0, referred_key_bytes_max);
}

/// A drain moves keys and timers separately, so only times tell the order of a moved key and a
/// recall.
bool is_recalled_timer(const store_contents& contents, const record_view& timer) {
  const auto first = first_copy_of(timer);
  if (first.due == 0 || planted(bug::keep_recalled_key)) return false;
  const auto name = recall_name(timer.properties);
  const auto recalls_it = [&](log_position position) {
    const auto found = read_first_copy(contents, position);
    const auto recall = found ? recall_by(found->record) : std::nullopt;
    if (!recall || recall->name != name || recall->due < first.due) return false;
    const auto& record = found->record;
    const auto time =
      record.topic == repeats_topic ? record.born_timestamp : record.store_timestamp;
    return time < first.due
           && (timer.topic == repeats_topic ? time >= first.store_timestamp
                                            : position > timer.position);
  };
  return std::ranges::any_of(
    contents.repeats.keys().find(repeat_hash(repeat_name::recall, {}, name)), recalls_it);
}

/// Each check moves a half message, so few notes lie behind an open one. If there are too many, it
/// counts as ended: a commit finds the key in any case.
bool has_half_ended(const store_contents& contents, const record_view& half) {
  constexpr std::int64_t notes_read_max = 4'096;
  const local_queue notes{{std::string{half_ends_topic}}, {0}};
  const auto queue = contents.queues.find(half_ends_topic, notes.id);
  const auto end = queue ? queue->units.max() : queue_offset{};
  for (auto next = end; next.value > 0; next = next + -1) {
    const auto found = read_record(contents, notes, next + -1);
    if (!found || found->record.position < half.position) return false;
    const auto note = read_note(found->record);
    if ((note.settled && note.settled->halves > half.offset) || end - next >= notes_read_max
        || std::ranges::count(note.ended, half.offset, &ended_half::at) > 0)
      return true;
  }
  return false;
}

} // namespace

std::optional<stored_record> read_first_copy(const store_contents& contents,
                                             log_position position) {
  // Older records have no checksum of their properties, but reads skip what recovery has listed as
  // damaged.
  if (position.value >= contents.copy_end.load(std::memory_order_relaxed)
      || contents.damage.covers(position))
    return std::nullopt;
  auto stored = read_bytes(contents, position);
  const auto found = check_record(stored.bytes, body_check::crc);
  if (found.kind != record_kind::valid || found.record.position != position
      || contents.deletions.covers(sent_topic_of(found.record), position))
    return std::nullopt;
  return stored_record{found.record, std::move(stored.owner)};
}

std::vector<stored_record> find_key_holders(const store_contents& contents,
                                            const key_query& query) {
  auto result = records_with_key(contents, repeat_name::key, query);
  std::erase_if(result, [&](const auto& one) { return is_recalled_timer(contents, one.record); });
  return result;
}

std::vector<stored_record> find_open_halves(const store_contents& contents,
                                            const key_query& query) {
  auto result = records_with_key(contents, repeat_name::half_key, query);
  std::erase_if(result, [&](const auto& one) { return has_half_ended(contents, one.record); });
  return result;
}

std::uint64_t referral_hash_of(const record_view& sent) {
  return repeat_hash(repeat_name::referral, sent_topic_of(sent), referred_key_of(sent));
}

std::vector<broker_name> find_referrals(const store_contents& contents, const record_view& sent,
                                        wall_time_ms now) {
  std::set<broker_name> brokers;
  for (const auto position : contents.repeats.keys().find(referral_hash_of(sent))) {
    const auto found = read_first_copy(contents, position);
    if (!found) continue;
    const auto& record = found->record;
    if (const auto broker = referred_broker_of(record);
        !broker.empty()
        && std::chrono::milliseconds{now - record.store_timestamp} < mark_of(record).window
        && sent_topic_of(record) == sent_topic_of(sent)
        && referred_key_of(record) == referred_key_of(sent))
      brokers.insert({std::string{broker}});
  }
  return {brokers.begin(), brokers.end()};
}

} // namespace cafmq
