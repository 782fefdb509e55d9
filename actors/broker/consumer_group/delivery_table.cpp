#include "actors/broker/consumer_group/delivery_table.hpp"

#include <algorithm>
#include <cassert>

#include "actors/rules/renewals.hpp"
#include "actors/support/expensive_checks.hpp"
#include "config/planted_bug.hpp"
#include "messages/append_bytes.hpp"

namespace cafmq {

std::uint32_t key_number(std::string_view key) {
  auto hash = ungrouped_order; // FNV-1a
  for (const auto byte : key)
    hash = (hash ^ static_cast<std::uint8_t>(byte)) * 16'777'619;
  return std::max<std::uint32_t>(hash, 1);
}

namespace {

using namespace std::chrono_literals;

/// A message that was sent to a consumer in the moment of its crash must not meet each later crash
/// on the same other message, too.
std::chrono::milliseconds jitter_of(std::span<const std::uint8_t> record, std::int32_t delivery) {
  const auto header = record.first(std::min(record.size(), record_fixed_bytes_v1));
  const auto hash =
    key_number(std::to_string(delivery) + std::string{header.begin(), header.end()});
  return std::chrono::milliseconds{(hash >> 8) % 1'000};
}

} // namespace

delivery_table::terms delivery_table::terms_of(const local_pop& pop, bool is_ordered) {
  return {pop.count_max,
          pop.bytes_max,
          pop.invisible,
          pop.order,
          pop.attempt,
          true,
          is_ordered ? key_number(pop.client.value) : 0,
          pop.client.value,
          pop.deliveries_max > 0 ? pop.deliveries_max : INT32_MAX,
          pop.prefetches ? key_number(pop.client.value) : 0};
}

popped_messages delivery_table::response::take(const queue_history& history, wall_time_ms since) {
  if (deliveries.empty()) return {{}, history, since, 0, {}, {}};
  const auto count = static_cast<std::int32_t>(deliveries.size());
  return {{},
          history,
          since,
          count,
          byte_block{std::move(records)},
          std::move(deliveries),
          std::move(uncounted),
          is_single && wanted.cache != 0 && wanted.is_idle};
}

// -- attempts -------------------------------------------------------------------------------------

std::int32_t delivery_table::delivery::counted() const {
  return count - attempts.uncounted - (attempts.needs_report ? 1 : 0);
}

/// Single deliveries to a prefetching consumer are serial, so they do not follow each crash.
bool delivery_table::delivery::goes_singly(const terms& wanted) const {
  constexpr std::int32_t unreported_max = 3;
  if (planted(bug::count_unseen_delivery)) return false;
  const auto left = std::max(wanted.attempts_max - counted(), 1);
  if (wanted.cache == 0) return count > 0 && left == 1 && !was_done;
  return attempts.unreported >= std::min(left, unreported_max);
}

/// As if the last delivery had not been made.
void delivery_table::delivery::take_back() {
  --count;
  attempts = {std::min(attempts.uncounted, count), std::max(attempts.unreported - 1, 0), false,
              attempts.cached_by};
}

bool delivery_table::has_single(const terms& wanted) const {
  return std::ranges::any_of(visible_, [&](auto one) { return open_.at(one).goes_singly(wanted); });
}

std::optional<delivery_table::time_point> delivery_table::last_cached(std::uint32_t cache) const {
  std::optional<time_point> result;
  for (const auto& [offset, one] : open_)
    if (one.attempts.cached_by == cache && !visible_.contains(offset))
      result = std::max(result, std::optional{one.given_at});
  return result;
}

std::optional<queue_offset> delivery_table::first() const {
  return open_.empty() ? std::nullopt : std::optional{open_.begin()->first};
}

bool delivery_table::is_reserved(queue_offset offset) const {
  const auto known = reserved_.empty() ? open_.end() : open_.find(offset);
  return known != open_.end() && reserved_.contains({known->second.visible_at, offset});
}

std::optional<queue_offset> delivery_table::before(std::uint32_t order, queue_offset offset) const {
  const auto behind = orders_.lower_bound({order, offset});
  if (behind == orders_.begin() || std::prev(behind)->first != order) return std::nullopt;
  return std::prev(behind)->second;
}

// -- the states of a message ----------------------------------------------------------------------

void delivery_table::unschedule(queue_offset offset, const delivery& one) {
  hidden_.erase({one.visible_at, offset});
  reserved_.erase({one.visible_at, offset});
}

void delivery_table::hide(queue_offset offset, delivery& one, time_point until) {
  unschedule(offset, one);
  visible_.erase(offset);
  one.visible_at = until;
  hidden_.emplace(until, offset);
  assert(hidden_.size() + visible_.size() == open_.size());
}

void delivery_table::show(queue_offset offset) {
  unschedule(offset, open_.at(offset));
  visible_.insert(offset);
  assert(hidden_.size() + visible_.size() == open_.size());
}

/// Pre: it is hidden. The reservation ends with its invisible time.
void delivery_table::reserve(queue_offset offset) {
  assert(is_hidden(offset));
  show(offset);
  auto& one = open_.at(offset);
  one.take_back();
  reserved_.emplace(one.visible_at, offset);
}

void delivery_table::finish(queue_offset offset) {
  const auto known = open_.find(offset);
  if (known == open_.end()) return;
  unschedule(offset, known->second);
  visible_.erase(offset);
  orders_.erase({known->second.order, offset});
  open_.erase(known);
  assert(hidden_.size() + visible_.size() == open_.size() && reserved_.size() <= visible_.size());
}

void delivery_table::finish_from(queue_offset offset) {
  while (!open_.empty() && open_.rbegin()->first >= offset)
    finish(open_.rbegin()->first);
}

void delivery_table::postpone(queue_offset offset, time_point until) {
  auto& one = open_.at(offset);
  one.attempt = one.holder = one.attempts.cached_by = 0;
  hide(offset, one, until);
}

void delivery_table::skip_time(std::chrono::milliseconds skip, time_point now) {
  skip = std::min(skip, 2 * invisible_limit); // centuries would overflow
  for (auto& [offset, one] : open_)
    if (is_hidden(offset) && one.attempts.cached_by == 0)
      hide(offset, one, std::max(one.visible_at - skip, now));
}

// -- deliveries -----------------------------------------------------------------------------------

bool delivery_table::may_go(const response& to, std::uint32_t order, queue_offset offset) const {
  if (is_reserved(offset))
    if (const auto& one = open_.at(offset);
        one.attempt != 0 ? one.attempt != to.wanted.attempt : one.holder != to.wanted.holder)
      return false;
  const auto known = open_.find(offset);
  if (known != open_.end() && known->second.goes_singly(to.wanted) ? !to.deliveries.empty()
                                                                   : to.wanted.only_singles)
    return false;
  const auto earlier = order == 0 ? std::nullopt : before(order, offset);
  if (!earlier) return true;
  if (planted(bug::overtake_failed_message) && open_.at(*earlier).has_failed) return true;
  if (!to.run.contains(*earlier)) return false; // that one goes with all before it
  // A consumer that keeps passing over one message must not work through the rest of its group.
  return !to.overtaken.contains(order) || (known != open_.end() && known->second.count > 0);
}

void delivery_table::deliver(response& to, queue_offset offset,
                             std::span<const std::uint8_t> record, std::uint32_t order) {
  // M13: nobody else has it.
  CAFMQ_EXPENSIVE_ASSERT(!is_hidden(offset));
  append_bytes(to.records, record);
  auto& one = open_[offset];
  to.is_single = one.goes_singly(to.wanted);
  to.last = offset;
  one.given_at = to.now;
  const bool is_single_in_cache = to.is_single && to.wanted.cache != 0;
  hide(offset, one,
       to.now + to.wanted.invisible + (is_single_in_cache ? jitter_of(record, one.count) : 0ms));
  one.has_failed = one.was_done = false;
  one.attempt = to.wanted.attempt;
  one.holder = to.wanted.holder;
  if (order != 0) {
    one.order = order;
    orders_.emplace(order, offset);
  }
  if (to.wanted.order == pop_order::in_runs) to.run.insert(offset);
  if (one.is_overtaken) to.overtaken.insert(order);
  const bool is_last = one.counted() >= to.wanted.attempts_max - 1;
  auto& attempts = one.attempts;
  if (!std::exchange(one.is_suspended, false)) {
    ++one.count;
    attempts.unreported = to.wanted.cache != 0 ? attempts.unreported + 1 : 0;
    if (attempts.needs_report) ++attempts.uncounted;
  }
  // An application that asks for messages itself gets them all, but works through a run in turn.
  attempts.needs_report =
    to.is_single ? !to.wanted.is_idle
                 : to.wanted.cache != 0 || is_last || (order != 0 && before(order, offset));
  if (planted(bug::count_unseen_delivery)) attempts.needs_report = false;
  attempts.cached_by = to.wanted.cache;
  if (attempts.uncounted > 0) to.uncounted.emplace(offset, attempts.uncounted);
  to.deliveries.push_back(one.count);
}

void delivery_table::close(const response& to) {
  if (to.deliveries.size() == 1 && to.wanted.cache == 0)
    open_.at(to.last).attempts.needs_report = false;
}

bool delivery_table::is_dead(queue_offset offset, std::int32_t deliveries_max) const {
  const auto known = open_.find(offset);
  if (known == open_.end()) return false;
  const auto& one = known->second;
  return one.is_hopeless || (one.counted() >= deliveries_max && !one.was_done && !one.is_suspended);
}

/// Without message groups the queue is consumed as at Apache, where all behind a failed message of
/// a run come again.
bool delivery_table::follows_failure(const delivery& one, queue_offset offset) const {
  const auto earlier = one.order == ungrouped_order ? before(one.order, offset) : std::nullopt;
  return earlier && open_.at(*earlier).has_failed;
}

bool delivery_table::settle(const pop_receipt& receipt, pop_outcome outcome,
                            std::chrono::milliseconds after, time_point now, bool is_from_proxy) {
  const auto offset = receipt.offset;
  const auto known = open_.find(offset);
  if (known == open_.end() || known->second.count != receipt.delivery) return false;
  auto& one = known->second;
  if (outcome == pop_outcome::done && !follows_failure(one, offset)) {
    if (const auto earlier = one.order == 0 ? std::nullopt : before(one.order, offset))
      open_.at(*earlier).is_overtaken = true;
    finish(offset);
    return true;
  }
  if (outcome == pop_outcome::untried) {
    one.take_back();
  } else if (!is_from_proxy) {
    one.attempts = {one.attempts.uncounted};
    if (outcome == pop_outcome::done) one.attempts.needs_report = true; // it has not failed
  }
  if (outcome == pop_outcome::suspended) one.attempts.needs_report = true;
  one.has_failed = outcome != pop_outcome::hopeless;
  one.was_done = outcome == pop_outcome::done;
  one.is_hopeless = outcome == pop_outcome::hopeless;
  one.is_suspended = outcome == pop_outcome::suspended;
  if (outcome != pop_outcome::again || after != renewed_invisible) // no renewal
    one.holder = one.attempts.cached_by = 0;
  hides(outcome) && after.count() > 0 ? hide(offset, one, now + after) : show(offset);
  return true;
}

// -- making messages visible ----------------------------------------------------------------------

delivery_table::offsets delivery_table::of_attempt(std::uint32_t attempt) const {
  offsets result;
  if (attempt == 0) return result;
  for (const auto& [until, offset] : hidden_)
    if (const auto& one = open_.at(offset); one.attempt == attempt && !one.has_failed)
      result.push_back(offset);
  return result;
}

delivery_table::offsets delivery_table::repeat(std::uint32_t attempt) {
  auto result = of_attempt(attempt);
  for (const auto offset : result)
    reserve(offset);
  return result;
}

delivery_table::offsets delivery_table::reclaim(std::uint32_t holder,
                                                const std::set<queue_offset>& except) {
  offsets result;
  for (auto& [offset, one] : open_) {
    if (one.holder != holder || except.contains(offset)) continue;
    one.attempt = 0;
    if (visible_.contains(offset)) continue;
    reserve(offset);
    result.push_back(offset);
  }
  return result;
}

delivery_table::offsets delivery_table::expire(time_point now) {
  while (!reserved_.empty() && reserved_.begin()->first <= now)
    reserved_.erase(reserved_.begin());
  offsets result;
  while (!hidden_.empty() && hidden_.begin()->first <= now)
    show(result.emplace_back(hidden_.begin()->second));
  return result;
}

void delivery_table::expire_others(std::uint32_t attempt, bool in_order) {
  for (const auto& [offset, one] : open_)
    if (one.attempt != attempt && (in_order || one.order == 0)) show(offset);
}

std::optional<delivery_table::time_point> delivery_table::next_expiry() const {
  std::optional<time_point> next;
  for (const auto* some : {&hidden_, &reserved_})
    if (!some->empty() && (!next || some->begin()->first < *next)) next = some->begin()->first;
  return next;
}

// -- saving ---------------------------------------------------------------------------------------

open_message delivery_table::saved(queue_offset offset, time_point now, wall_time_ms wall) const {
  const auto& one = open_.at(offset);
  auto attempts = one.attempts;
  if (visible_.contains(offset) && !is_reserved(offset))
    return {offset, one.count, 0, one.order, 0, attempts};
  const auto rest = std::chrono::duration_cast<std::chrono::milliseconds>(one.visible_at - now);
  // A reclaimed one is saved as hidden, so that it is still for its holder only.
  const bool is_reclaimed = is_reserved(offset) && one.attempt == 0;
  if (is_reclaimed && attempts.cached_by != 0)
    attempts = {attempts.uncounted, attempts.unreported + 1, true, attempts.cached_by};
  return {offset,  one.count + (is_reclaimed ? 1 : 0), wall + rest.count(), one.order, one.holder,
          attempts};
}

std::vector<open_message> delivery_table::saved(time_point now, wall_time_ms wall) const {
  std::vector<open_message> result;
  result.reserve(open_.size());
  for (const auto& [offset, one] : open_)
    result.push_back(saved(offset, now, wall));
  return result;
}

void delivery_table::restore(const open_message& one, time_point now, wall_time_ms wall) {
  auto& mine = open_[one.offset];
  mine.count = one.deliveries;
  mine.order = one.order;
  mine.holder = one.holder;
  mine.attempts = one.attempts;
  mine.given_at = now;
  if (one.order != 0) orders_.emplace(one.order, one.offset);
  const auto rest = std::min(std::chrono::milliseconds{one.visible_at - wall}, invisible_limit);
  one.deliveries > 0 && rest.count() > 0 ? hide(one.offset, mine, now + rest) : show(one.offset);
}

} // namespace cafmq
