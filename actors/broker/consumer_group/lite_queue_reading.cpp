#include <algorithm>
#include <utility>

#include "actors/broker/consumer_group/lite_queue.hpp"
#include "actors/rules/lite_rules.hpp"
#include "messages/codec/properties.hpp"

// How a lite_queue finds the messages of its lite topics in the parent's queue.

namespace cafmq {

namespace {

constexpr std::int32_t lite_read_count = 1'024;
/// A fetch also brings these neighbours, which are likely to be needed next.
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

std::optional<lite_queue::range> lite_queue::next_read(reading kind, const names& offered) {
  if (kind == reading::fetch) return next_fetch(offered);
  if (kind == reading::search) return next_search(offered);
  if (is_full()) return std::nullopt;
  return range{next_, lite_read_count};
}

std::optional<lite_queue::range> lite_queue::next_fetch(const names& offered) const {
  std::optional<range> result;
  for (const auto name : offered) { // ascending
    const auto& one = backlogs_.find(name)->second;
    if (one.needs_search() || is_out(one) || cache_.contains(one.oldest())) continue;
    if (!result) result = range{one.oldest()};
    const auto distance = one.oldest() - result->from;
    if (distance >= lite_read_count) break;
    result->count = static_cast<std::int32_t>(distance) + lite_read_ahead;
  }
  return result;
}

/// A search from the oldest gap serves all gaps that it passes. It alternates with one from the
/// newest, so that a replay of the whole queue does not hold up the other lite topics.
std::optional<lite_queue::range> lite_queue::next_search(const names& offered) {
  std::vector<queue_offset> gaps;
  for (const auto name : offered)
    if (const auto& one = backlogs_.find(name)->second; one.needs_search())
      gaps.push_back(one.from);
  if (gaps.empty()) return std::nullopt;
  return range{searches_++ % 2 == 0 ? std::ranges::min(gaps) : std::ranges::max(gaps),
               lite_read_count};
}

bool lite_queue::take(reading kind, const range& asked, const pulled_messages& found) {
  const bool is_void = found.status == pull_status::history_changed;
  if (kind == reading::scan) {
    history_ = found.history;
    if (is_void || found.status == pull_status::offset_illegal) {
      restart_at(found.next);
      return next_ != asked.from;
    }
  }
  // A new master hides its newest messages until its slaves have confirmed them.
  if (is_void || found.next <= asked.from) return false;
  history_ = found.history;
  cache(found);
  if (kind == reading::scan) take_scanned(found);
  if (kind == reading::fetch) take_fetched(asked, found);
  if (kind == reading::search) take_searched(asked, found);
  return true;
}

void lite_queue::cache(const pulled_messages& found) {
  if (cached_bytes_ + found.records.size() > lite_cache_bytes_max) drop_cache();
  cached_bytes_ += found.records.size();
  auto rest = found.records.span();
  for_each_record(found.records.span(), [&](const record_view& record) {
    const auto size = static_cast<std::size_t>(record.size);
    cache_.try_emplace(record.offset, cached_record{found.records, rest.first(size)});
    rest = rest.subspan(size);
  });
}

void lite_queue::take_scanned(const pulled_messages& found) {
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

/// What did not come has expired, or the disk has damaged it.
void lite_queue::take_fetched(const range& asked, const pulled_messages& found) {
  const auto is_gone = [&](const backlog& one) {
    return !one.pending.empty() && one.oldest() >= asked.from && one.oldest() < found.next
           && !cache_.contains(one.oldest());
  };
  std::vector<entry> affected;
  for (const auto name : ready_)
    if (const auto known = backlogs_.find(name); is_gone(known->second)) affected.push_back(known);
  for (const auto known : affected) {
    while (is_gone(known->second))
      drop_first(known);
    update(known);
  }
}

void lite_queue::take_searched(const range& asked, const pulled_messages& found) {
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

/// The queue begins later now, ends earlier, or belongs to another topic.
void lite_queue::restart_at(queue_offset next) {
  is_blocked_ = false;
  if (std::exchange(next_, next) < next) return;
  drop_cache();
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
