#include "actors/broker/consumer_group/pop_buffer.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "actors/support/expensive_checks.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/message.hpp"

namespace cafmq {

namespace {

/// Message groups with fewer buffered messages share the read for another one's backlog.
constexpr std::size_t refill_threshold = 64;

/// A few messages must not keep a block of dropped ones in memory.
pulled_record in_own_block(const pulled_record& record) {
  const auto bytes = record.bytes();
  return {byte_block{{bytes.begin(), bytes.end()}}, 0, record.size, record.known_order};
}

} // namespace

std::uint32_t pulled_record::order() const {
  if (known_order != 0) return known_order;
  return known_order = key_number(
           find_property(check_record(bytes()).record.properties, property::sharding_key));
}

void for_each_pulled(const byte_block& records,
                     const std::function<void(queue_offset, pulled_record)>& use) {
  const auto bytes = records.span();
  for (std::uint32_t at = 0; at < bytes.size();) {
    const auto checked = check_record(bytes.subspan(at));
    if (checked.kind != record_kind::valid) break;
    const auto size = static_cast<std::uint32_t>(checked.size);
    use(checked.record.offset, {records, at, size});
    at += size;
  }
}

pop_buffer::backlog* pop_buffer::backlog_of(const pulled_record& record) {
  if (backlogs_.empty()) return nullptr;
  const auto found = backlogs_.find(record.order());
  return found == backlogs_.end() ? nullptr : &found->second;
}

std::optional<queue_offset> pop_buffer::first() const {
  std::optional<queue_offset> result;
  if (!messages_.empty()) result = messages_.front().offset;
  for (const auto& [order, rest] : backlogs_)
    result = std::min(result.value_or(rest.from), rest.from);
  return result;
}

std::map<std::uint32_t, queue_offset> pop_buffer::as_backlogs() const {
  std::map<std::uint32_t, queue_offset> result;
  for (const auto& one : messages_)
    result.try_emplace(one.record.order(), one.offset);
  for (const auto& [order, rest] : backlogs_)
    result.try_emplace(order, rest.from);
  return result;
}

void pop_buffer::reset(const std::map<std::uint32_t, queue_offset>& backlogs) {
  messages_.clear();
  bytes_ = 0;
  backlogs_.clear();
  for (const auto& [order, from] : backlogs)
    backlogs_.emplace(order, backlog{from});
}

void pop_buffer::hold(const held_groups& held) {
  if (held.empty()) return;
  std::map<std::uint32_t, std::size_t> buffered;
  for (const auto& one : messages_)
    ++buffered[one.record.order()];
  for (const auto& [order, from] : held)
    backlogs_.try_emplace(order, backlog{from, buffered[order], true, true});
}

void pop_buffer::defer_at(queue_offset from) {
  for (auto& [order, rest] : backlogs_)
    if (rest.from == from) rest.is_deferred = true;
}

void pop_buffer::retry_deferred() {
  for (auto& [order, rest] : backlogs_)
    rest.is_deferred = false;
}

bool pop_buffer::was_held_at(queue_offset from) const {
  return std::ranges::all_of(
    backlogs_, [=](const auto& one) { return one.second.from != from || one.second.was_held; });
}

void pop_buffer::add(queue_offset offset, pulled_record record) {
  CAFMQ_EXPENSIVE_ASSERT(messages_.empty() || messages_.back().offset < offset);
  if (auto* rest = backlog_of(record)) {
    if (offset >= rest->from) return;
    ++rest->buffered;
  }
  bytes_ += record.size;
  messages_.push_back({offset, backlogs_.empty() ? std::move(record) : in_own_block(record)});
}

void pop_buffer::make_room(const blocked_check& is_blocked) {
  if (messages_.size() >= capacity) drop_blocked(is_blocked, capacity / 2);
  for (auto count = messages_.size(); bytes_ >= bytes_max && count > 0;)
    drop_blocked(is_blocked, count /= 2);
}

void pop_buffer::drop_blocked(const blocked_check& is_blocked, std::size_t count) {
  std::map<std::uint32_t, std::size_t> seen; // messages of each blocked group
  for (const auto& one : messages_)
    if (is_blocked(one.record.order())) seen.try_emplace(one.record.order());
  if (seen.empty()) return;
  const auto share = count / seen.size();
  for (auto& one : std::exchange(messages_, {})) {
    const auto group = seen.find(one.record.order());
    if (group == seen.end() || ++group->second <= share) {
      messages_.push_back(std::move(one));
      continue;
    }
    bytes_ -= one.record.size;
    if (group->second == share + 1) backlogs_[group->first] = {one.offset, share};
  }
}

std::optional<queue_offset> pop_buffer::needed_backlog(const blocked_check& is_blocked) const {
  std::optional<queue_offset> result;
  if (is_full()) return result;
  for (const auto& [order, rest] : backlogs_)
    if (rest.buffered == 0 && !rest.is_deferred && (!result || rest.from < *result)
        && !is_blocked(order))
      result = rest.from;
  return result;
}

void pop_buffer::refill(const byte_block& records, queue_offset from, queue_offset to,
                        queue_offset end, const held_groups& held) {
  const auto end_of = [&](std::uint32_t order) {
    const auto found = held.find(order);
    return std::min({to, end, found == held.end() ? end : found->second});
  };
  std::set<std::uint32_t> served;
  for (const auto& [order, rest] : backlogs_)
    if (rest.from >= from && rest.from < to && rest.buffered < refill_threshold)
      served.insert(order);
  const auto former = std::ssize(messages_);
  for_each_pulled(records, [&](queue_offset offset, const pulled_record& record) {
    auto* rest = served.contains(record.order()) ? backlog_of(record) : nullptr;
    if (rest == nullptr || offset < rest->from || offset >= end_of(record.order())) return;
    messages_.push_back({offset, in_own_block(record)});
    bytes_ += record.size;
    ++rest->buffered;
  });
  std::ranges::inplace_merge(messages_, messages_.begin() + former, {}, &message::offset);
  for (const auto order : served) {
    auto& rest = backlogs_.at(order);
    rest.from = std::max(rest.from, end_of(order));
    rest.was_held = rest.is_deferred = held.contains(order);
    if (rest.from >= end) backlogs_.erase(order);
  }
}

} // namespace cafmq
