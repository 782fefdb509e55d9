#include "actors/broker/consumer_group/lite_queue.hpp"

#include <algorithm>
#include <iterator>

#include "actors/rules/lite_rules.hpp"

// Backlogs and deliveries; lite_queue_reading.cpp has the reads.

namespace cafmq {

// -- backlogs -------------------------------------------------------------------------------------

lite_queue::entry lite_queue::update(entry known) {
  const auto& [name, one] = *known;
  if (!one.is_empty() && one.is_wanted && !is_out(one))
    ready_.insert(name);
  else
    ready_.erase(name);
  // An empty backlog ahead of the scan says which messages to skip.
  return one.is_empty() && one.from <= next_ ? backlogs_.erase(known) : std::next(known);
}

void lite_queue::note_visible(const delivery_table::offsets& messages) {
  for (const auto offset : messages)
    update(backlogs_.find(delivered_.at(offset)));
}

void lite_queue::forget_delivery(entry known) {
  if (known->second.pending.empty()) return;
  open_.finish(known->second.pending.front());
  delivered_.erase(known->second.pending.front());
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

popped_messages lite_queue::give(const names& offered, delivery_table::response to) {
  for (const auto name : offered) {
    const auto known = backlogs_.find(name);
    const auto& one = known->second;
    const auto record = cache_.find(one.oldest());
    if (one.pending.empty() || one.needs_search() || is_out(one) || record == cache_.end()
        || !open_.may_go(to, 0, record->first))
      continue;
    if (!to.has_room(record->second.bytes)) break;
    open_.deliver(to, record->first, record->second.bytes, 0);
    delivered_.emplace(record->first, known->first);
    update(known);
  }
  auto result = to.take(history_, since_);
  result.queue = queue_;
  return result;
}

popped_messages lite_queue::give(const names& offered, const pop_messages& wanted, time_point now) {
  return give(offered, {delivery_table::terms_of(wanted, true), now});
}

std::vector<popped_messages> lite_queue::give_dead(const names& offered,
                                                   std::int32_t deliveries_max, time_point now) {
  std::vector<popped_messages> result;
  for (const auto name : offered)
    if (open_.is_dead(backlogs_.find(name)->second.oldest(), deliveries_max))
      if (auto dead = give({name}, {delivery_table::dead_letter_terms(), now}); dead.count > 0)
        result.push_back(std::move(dead));
  return result;
}

bool lite_queue::settle(const pop_receipt& receipt, pop_outcome outcome,
                        std::chrono::milliseconds after, time_point now) {
  if (receipt.since < since_ || !open_.settle(receipt, outcome, after, now)) return false;
  const auto known = backlogs_.find(delivered_.at(receipt.offset));
  if (outcome == pop_outcome::done) drop_first(known);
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

// -- upkeep ---------------------------------------------------------------------------------------

bool lite_queue::trim(queue_offset first, wall_time_ms idle_before) {
  drop_cache();
  bool is_changed = false;
  for (auto known = backlogs_.begin(); known != backlogs_.end(); known = update(known)) {
    auto& one = known->second;
    const auto kept = one.newest < idle_before ? std::max(one.from, one.end) : first;
    if (one.is_empty() || is_out(one) || one.oldest() >= kept) continue;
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
    if (!one.pending.empty() && open_.contains(one.pending.front())) {
      saved.open.push_back(open_.saved(one.pending.front(), now, wall));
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
    if (!name.empty())
      load(name, one, offset, std::max(end, next_), now, std::max(wall, scan->saved_at));
  }
  for (auto known = backlogs_.begin(); known != backlogs_.end();)
    known = update(known);
}

/// A lite topic has two entries if another replica's progress was merged.
void lite_queue::load(std::string_view name, const pop_progress& saved, queue_offset committed,
                      queue_offset end, time_point now, wall_time_ms wall) {
  const auto [known, is_new] = backlogs_.try_emplace(std::string{name});
  auto& one = known->second;
  one.end = std::max(one.end, std::min(queue_offset{saved.since}, end));
  one.newest = std::max(one.newest, saved.saved_at);
  if (!is_new) return;
  one.from = std::max(saved.next, committed);
  if (saved.open.empty() || saved.open.front().offset < committed) return;
  const auto& message = saved.open.front();
  if (!delivered_.emplace(message.offset, known->first).second) { // the replicas had diverged
    one.from = std::min(one.from, message.offset);
    return;
  }
  one.pending.push_back(message.offset);
  open_.restore(message, now, wall);
}

} // namespace cafmq
