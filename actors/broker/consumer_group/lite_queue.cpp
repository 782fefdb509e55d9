#include "actors/broker/consumer_group/lite_queue.hpp"

#include <algorithm>
#include <iterator>

#include "actors/rules/lite_rules.hpp"

// Backlogs and deliveries; lite_queue_reading.cpp has the reads.

namespace cafmq {

// -- backlogs -------------------------------------------------------------------------------------

lite_queue::entry lite_queue::update(entry known) {
  const auto& [name, one] = *known;
  if (!one.is_empty() && one.is_wanted && !one.first.visible_at)
    ready_.insert(name);
  else
    ready_.erase(name);
  // An empty backlog ahead of the scan says which messages to skip.
  return one.is_empty() && one.from <= next_ ? backlogs_.erase(known) : std::next(known);
}

/// Pre: it has a pending message.
void lite_queue::hide_first(entry known, std::optional<time_point> until) {
  auto& visible_at = known->second.first.visible_at;
  const auto offset = known->second.pending.front();
  if (visible_at) hidden_.erase({*visible_at, offset});
  visible_at = until;
  if (until) hidden_.emplace(*until, offset);
}

void lite_queue::forget_delivery(entry known) {
  if (known->second.pending.empty()) return;
  hide_first(known, std::nullopt);
  delivered_.erase(known->second.pending.front());
  known->second.first = {};
}

void lite_queue::drop_first(entry known) {
  forget_delivery(known);
  known->second.pending.erase(known->second.pending.begin());
}

// -- subscribers ----------------------------------------------------------------------------------

lite_queue::names lite_queue::ready(const std::function<bool(std::string_view)>& has_subscriber) {
  std::vector<std::pair<queue_offset, std::string_view>> by_age;
  std::erase_if(ready_, [&](std::string_view name) {
    auto& one = backlogs_.find(name)->second;
    one.is_wanted = has_subscriber(name);
    if (one.is_wanted) by_age.emplace_back(one.oldest(), name);
    return !one.is_wanted;
  });
  std::ranges::sort(by_age);
  names result;
  result.reserve(by_age.size());
  for (const auto& one : by_age)
    result.push_back(one.second);
  return result;
}

void lite_queue::resume(std::string_view name) {
  const auto known = backlogs_.find(name);
  if (known == backlogs_.end()) return;
  known->second.is_wanted = true;
  update(known);
}

bool lite_queue::has_room_for(std::size_t backlogs) const {
  return backlogs_.size() + backlogs <= backlogs_max;
}

void lite_queue::seek(const std::string& name, const sync_lite_topics& request,
                      const queue_bounds& bounds, wall_time_ms wall) {
  const auto known = backlogs_.try_emplace(name).first;
  forget_delivery(known);
  auto& one = known->second;
  one = {};
  one.newest = wall;
  one.end = std::max(bounds.max, next_);
  one.from = std::min(bounds.min, one.end);
  if (request.start == lite_start::end) one.from = one.end;
  if (request.start == lite_start::offset)
    one.from = std::clamp(queue_offset{request.start_value}, one.from, one.end);
  if (request.start == lite_start::time) one.not_before = request.start_value;
  if (request.start == lite_start::tail) {
    one.tail_end = one.end;
    one.tail = static_cast<std::size_t>(request.start_value);
  }
  update(known);
}

// -- deliveries -----------------------------------------------------------------------------------

const lite_queue::cached_record* lite_queue::record_to_give(const backlog& one) const {
  if (one.pending.empty() || one.needs_search() || one.first.visible_at) return nullptr;
  const auto found = cache_.find(one.pending.front());
  return found == cache_.end() ? nullptr : &found->second;
}

void lite_queue::repeat(std::uint32_t attempt) {
  if (attempt == 0) return;
  for (const auto& [offset, name] : delivered_) {
    const auto known = backlogs_.find(name);
    auto& first = known->second.first;
    if (first.attempt != attempt || !first.visible_at) continue;
    first.is_uncounted = true;
    hide_first(known, std::nullopt);
    update(known);
  }
}

popped_messages lite_queue::give(const names& offered, const pop_messages& wanted, time_point now) {
  popped_messages result{queue_, history_, since_, 0, {}, {}};
  byte_block::bytes records;
  for (const auto name : offered) {
    const auto known = backlogs_.find(name);
    const auto* record = record_to_give(known->second);
    if (record == nullptr) continue;
    if (result.count > 0 && std::ssize(records) + std::ssize(record->bytes) > wanted.bytes_max)
      break;
    records.insert(records.end(), record->bytes.begin(), record->bytes.end());
    auto& first = known->second.first;
    if (!std::exchange(first.is_uncounted, false)) ++first.count;
    first.attempt = wanted.attempt;
    result.deliveries.push_back(first.count);
    delivered_.emplace(known->second.pending.front(), known->first);
    hide_first(known, now + wanted.invisible);
    update(known);
    if (++result.count >= wanted.count_max) break;
  }
  if (result.count > 0) result.records = byte_block{std::move(records)};
  return result;
}

std::vector<popped_messages> lite_queue::give_dead(const names& offered,
                                                   std::int32_t deliveries_max, time_point now) {
  pop_messages terms;
  terms.invisible = std::chrono::minutes{1}; // then a failed store is tried again
  std::vector<popped_messages> result;
  for (const auto name : offered) {
    const auto& first = backlogs_.find(name)->second.first;
    if (!first.is_hopeless && (first.count < deliveries_max || first.is_uncounted)) continue;
    if (auto dead = give({name}, terms, now); dead.count > 0) result.push_back(std::move(dead));
  }
  return result;
}

bool lite_queue::settle(const pop_receipt& receipt, pop_outcome outcome,
                        std::chrono::milliseconds after, time_point now) {
  const auto out = delivered_.find(receipt.offset);
  if (receipt.since < since_ || out == delivered_.end()) return false;
  const auto known = backlogs_.find(out->second);
  auto& first = known->second.first;
  if (first.count != receipt.delivery) return false;
  if (outcome == pop_outcome::done) {
    drop_first(known);
  } else {
    first.attempt = 0;
    first.is_hopeless = outcome == pop_outcome::hopeless;
    first.is_uncounted = outcome == pop_outcome::untried || outcome == pop_outcome::suspended;
    const bool waits = hides(outcome) && after.count() > 0;
    hide_first(known, waits ? std::optional<time_point>{now + after} : std::nullopt);
  }
  update(known);
  return true;
}

bool lite_queue::is_finished(const pop_receipt& receipt, bool is_own) const {
  const auto offset = receipt.offset;
  if (receipt.since < since_ || offset >= next_) return false;
  return std::ranges::none_of(backlogs_, [&](const auto& known) {
    const auto& one = known.second;
    return std::ranges::binary_search(one.pending, offset)
           || (!is_own && one.from <= offset && offset < one.end);
  });
}

void lite_queue::expire(time_point now) {
  while (!hidden_.empty() && hidden_.begin()->first <= now) {
    const auto known = backlogs_.find(delivered_.at(hidden_.begin()->second));
    hide_first(known, std::nullopt);
    update(known);
  }
}

std::optional<lite_queue::time_point> lite_queue::next_expiry() const {
  if (hidden_.empty()) return std::nullopt;
  return hidden_.begin()->first;
}

// -- upkeep ---------------------------------------------------------------------------------------

bool lite_queue::trim(queue_offset first, wall_time_ms idle_before) {
  cache_.clear();
  cached_bytes_ = 0;
  bool is_changed = false;
  for (auto known = backlogs_.begin(); known != backlogs_.end(); known = update(known)) {
    auto& one = known->second;
    const auto kept = one.newest < idle_before ? std::max(one.from, one.end) : first;
    if (one.is_empty() || one.first.visible_at || one.oldest() >= kept) continue;
    is_changed = true;
    forget_delivery(known);
    one.pending.erase(one.pending.begin(), std::ranges::lower_bound(one.pending, kept));
    one.from = std::max(one.from, kept);
  }
  return is_changed;
}

queue_offset lite_queue::committed() const {
  auto result = next_;
  for (const auto& [name, one] : backlogs_)
    if (!one.is_empty()) result = std::min(result, one.oldest());
  return result;
}

void lite_queue::save(std::vector<pop_progress>& to, time_point now, wall_time_ms wall) const {
  to.push_back({lite_progress_key(queue_, {}), since_, wall, next_});
  for (const auto& [name, one] : backlogs_) {
    if (one.is_empty() && one.from <= next_) continue;
    pop_progress saved{lite_progress_key(queue_, name), one.end.value, one.newest, one.oldest()};
    if (const auto& first = one.first; first.count > 0) {
      const auto rest =
        std::chrono::ceil<std::chrono::milliseconds>(first.visible_at.value_or(now) - now);
      saved.open.push_back({one.pending.front(), first.count, wall + rest.count()});
      saved.next = one.pending.size() > 1 ? one.pending[1] : one.from;
    }
    to.push_back(std::move(saved));
  }
}

lite_queue::lite_queue(const pop_progress& begin, const std::vector<pop_progress>& saved,
                       queue_offset end, time_point now, wall_time_ms wall)
    : queue_(begin.queue), since_(begin.since), next_(begin.committed()) {
  const auto offset = next_;
  const auto scan = std::ranges::find(saved, lite_progress_key(queue_, {}), &pop_progress::queue);
  const auto is_ahead = [&](const pop_progress& one) { return one.committed() > offset; };
  // The offset is lower if an operator has moved the group back.
  if (scan == saved.end() || std::ranges::all_of(saved, is_ahead)) return;
  since_ = scan->since;
  next_ = std::max(offset, scan->next);
  for (const auto& one : saved) {
    const auto name = lite_name_in(one.queue).value_or(std::string_view{});
    if (name.empty()) continue;
    const auto visible_at = one.open.empty() ? 0 : one.open.front().visible_at;
    // The clock of the former leader may have been far ahead.
    const std::chrono::milliseconds rest{visible_at - std::max(wall, scan->saved_at)};
    load(name, one, offset, std::max(end, next_), std::min(rest, invisible_limit), now);
  }
  for (auto known = backlogs_.begin(); known != backlogs_.end();)
    known = update(known);
}

/// A lite topic has two entries if another replica's progress was merged.
void lite_queue::load(std::string_view name, const pop_progress& saved, queue_offset committed,
                      queue_offset end, std::chrono::milliseconds invisible, time_point now) {
  const auto [known, is_new] = backlogs_.try_emplace(std::string{name});
  auto& one = known->second;
  one.end = std::max(one.end, std::min(queue_offset{saved.since}, end));
  one.newest = std::max(one.newest, saved.saved_at);
  if (!is_new) return;
  one.from = std::max(saved.next, committed);
  for (const auto& message : saved.open)
    if (message.offset >= committed) one.pending.push_back(message.offset);
  if (one.pending.empty() || one.pending.front() != saved.open.front().offset) return;
  if (saved.open.front().deliveries < 1
      || !delivered_.emplace(one.pending.front(), known->first).second)
    return;
  one.first.count = saved.open.front().deliveries;
  if (invisible.count() > 0) hide_first(known, now + invisible);
}

} // namespace cafmq
