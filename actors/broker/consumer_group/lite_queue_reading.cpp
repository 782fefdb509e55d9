#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/lite_queue.hpp"
#include "actors/rules/lite_rules.hpp"
#include "messages/codec/properties.hpp"

// How a lite_queue finds the messages of its lite topics in the parent's queue.

namespace cafmq {

namespace {

/// A read of first messages also brings these neighbours, which are likely to be needed next.
constexpr std::int32_t lite_read_ahead = 32;
constexpr std::size_t lite_cache_bytes_max = std::size_t{2} * 1024 * 1024;

std::string_view lite_topic_of(const record_view& record) {
  return find_property(record.properties, lite_topic_property);
}

} // namespace

bool lite_queue::backlog::add(const record_view& record) {
  const bool is_in_tail = record.offset < tail_end;
  if (!is_in_tail && pending.size() >= indexed_max) return false;
  from = record.offset + 1;
  if (record.store_timestamp < not_before) return true;
  not_before = 0;
  pending.push_back(record.offset);
  if (is_in_tail && pending.size() > tail) pending.erase(pending.begin());
  return true;
}

std::optional<lite_queue::read_range> lite_queue::next_new() const {
  if (is_full()) return std::nullopt;
  return read_range{next_, read_at_once};
}

/// Searches take turns with the reads of first messages. A search from the oldest gap serves all
/// gaps that it passes. It alternates with one from the newest, so that a replay of the whole queue
/// does not hold up the other lite topics.
std::optional<lite_queue::read_range> lite_queue::next_again() const {
  auto first = next_redeliveries(awaited_);
  if (first) first->count += lite_read_ahead;
  if (gaps_.empty() || !are_backlogs_readable() || (first && rereads_ % 2 == 0)) return first;
  return read_range{searches_ % 2 == 0 ? std::ranges::min(gaps_) : std::ranges::max(gaps_),
                    read_at_once, true};
}

void lite_queue::take_again(const read_range& asked, const pulled_messages& found, time_point now) {
  ++rereads_;
  reread_history_ = found.history;
  // A new master hides its newest messages until its slaves have confirmed them.
  const bool has_progress = found.next > asked.from && found.status != pull_status::history_changed;
  if (has_progress) cache(found);
  if (!asked.is_backlog) return take_redeliveries(asked, found, now);
  ++searches_;
  has_progress ? take_searched(asked, found) : retry_backlogs_after(now);
}

void lite_queue::cache(const pulled_messages& found) {
  ++reads_;
  if (cached_bytes_ + found.records.size() > lite_cache_bytes_max) drop_cache();
  cached_bytes_ += found.records.size();
  for_each_pulled(found.records, [this](queue_offset offset, const pulled_record& record) {
    cache_.try_emplace(offset, record);
  });
}

void lite_queue::drop_unused() {
  drop_cache();
  again_.clear();
}

void lite_queue::add_new(const pulled_messages& found, time_point) {
  if (found.next <= next_) return;
  cache(found);
  auto next = found.next;
  is_blocked_ = false;
  for_each_record(found.records.span(), [&](const record_view& record) {
    const auto name = lite_topic_of(record);
    if (is_blocked_ || !is_lite_name(name)) return;
    auto known = backlogs_.find(name);
    if (known == backlogs_.end()) {
      is_blocked_ = !has_room_for(1);
      if (is_blocked_) {
        next = record.offset;
        return;
      }
      known = backlogs_.try_emplace(std::string{name}).first;
    }
    auto& one = known->second;
    if (record.offset < one.from) return;
    if (!one.has_gap() && !one.add(record)) one.from = record.offset;
    one.end = std::max(one.end, record.offset + 1);
    one.newest = std::max(one.newest, record.store_timestamp);
    update(known);
  });
  next_ = next;
}

void lite_queue::take_searched(const read_range& asked, const pulled_messages& found) {
  const auto is_covered = [&](const backlog& one) {
    return one.has_gap() && one.from >= asked.from && one.from < found.next;
  };
  std::set<std::string, std::less<>> full;
  for_each_record(found.records.span(), [&](const record_view& record) {
    const auto known = backlogs_.find(lite_topic_of(record));
    if (known == backlogs_.end() || full.contains(known->first)) return;
    auto& one = known->second;
    if (!is_covered(one) || record.offset < one.from || record.offset >= one.end) return;
    if (one.add(record)) return;
    one.from = record.offset;
    full.insert(known->first);
  });
  for (auto known = backlogs_.begin(); known != backlogs_.end();) {
    auto& one = known->second;
    if (is_covered(one) && !full.contains(known->first)) one.from = std::min(found.next, one.end);
    known = one.is_empty() ? update(known) : std::next(known);
  }
}

void lite_queue::begin_at(const pulled_messages& found) {
  const auto next = found.next;
  ++reads_;
  is_blocked_ = false;
  if (std::exchange(next_, next) < next) return;
  drop_unused();
  for (auto known = backlogs_.begin(); known != backlogs_.end(); known = update(known)) {
    auto& one = known->second;
    if (one.oldest() >= next) forget_delivery(known);
    one.pending.erase(std::ranges::lower_bound(one.pending, next), one.pending.end());
    one.from = std::min(one.from, next);
    one.end = std::min(one.end, next);
    one.tail_end = std::min(one.tail_end, next);
  }
}

} // namespace cafmq
