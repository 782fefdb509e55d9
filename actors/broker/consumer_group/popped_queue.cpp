#include "actors/broker/consumer_group/popped_queue.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/support/expensive_checks.hpp"

namespace cafmq {

popped_queue::popped_queue(const pop_progress& known, time_point now, wall_time_ms wall)
    : delivery_queue(known.since, std::max(known.next, known.ahead.end)), given_end_(next_) {
  for (const auto* some : {&known.open, &known.ahead.open})
    for (const auto& one : *some)
      open_.restore(one, now, std::max(wall, known.saved_at));
  std::map<std::uint32_t, queue_offset> backlogs;
  for (const auto& [order, from] : known.ahead.backlogs)
    if (const auto first = std::max(from, known.next); first < next_)
      backlogs.emplace(order, first);
  unused_.reset(backlogs);
}

// -- reading --------------------------------------------------------------------------------------

pop_buffer::blocked_check popped_queue::is_blocked() const {
  return [this](std::uint32_t order) { return open_.before(order, next_).has_value(); };
}

void popped_queue::make_room() {
  if (!open_.orders().empty()) unused_.make_room(is_blocked());
}

std::optional<popped_queue::read_range> popped_queue::next_new() const {
  if (unused_.is_full() || std::max(open_.size(), unused_.backlog_count()) >= open_max)
    return std::nullopt;
  return read_range{next_, read_at_once};
}

void popped_queue::begin_at(const pulled_messages& found) {
  // What lies from `found.next` on is read again as new. Open messages before it are retained.
  open_.finish_from(found.next);
  again_.erase(again_.lower_bound(found.next), again_.end());
  const bool have_expired = found.next > next_ || found.next <= found.min;
  auto backlogs = unused_.as_backlogs();
  std::erase_if(backlogs,
                [&](const auto& one) { return have_expired || one.second >= found.next; });
  unused_.reset(backlogs);
  early_.clear();
  next_ = given_end_ = found.next;
}

void popped_queue::add_new(const pulled_messages& found, time_point now) {
  unused_.hold(found.held);
  if (!found.held.empty()) retry_backlogs_after(now);
  for_each_pulled(found.records, [this](queue_offset offset, pulled_record record) {
    if (early_.erase(offset) == 0) return unused_.add(offset, std::move(record));
    given_end_ = std::max(given_end_, offset + 1); // so it is not read again with the buffered ones
  });
  next_ = found.next;
  early_.erase(early_.begin(), early_.lower_bound(next_));
}

std::optional<popped_queue::read_range> popped_queue::next_again() const {
  if (const auto redeliveries = next_redeliveries(open_.visible())) return redeliveries;
  const auto from = unused_.needed_backlog(is_blocked());
  if (!from) return std::nullopt;
  return read_range{*from, unused_.was_held_at(*from) ? 1 : read_at_once, true};
}

void popped_queue::take_again(const read_range& asked, const pulled_messages& found,
                              time_point now) {
  reread_history_ = found.history;
  if (!asked.is_backlog) return take_redeliveries(asked, found, now);
  if (found.next <= asked.from || !found.held.empty()) retry_backlogs_after(now);
  if (found.next <= asked.from) return unused_.defer_at(asked.from);
  unused_.refill(found.records, asked.from, found.next, next_, found.held);
}

bool popped_queue::has_run(std::int32_t count_max, bool is_at_end) const {
  if (next_again()) return false;
  return is_at_end || !next_new()
         || std::ssize(again_) + std::ssize(unused_.messages()) >= count_max;
}

/// The progress can end here, with the buffered messages before it as open ones.
/// nullopt: they are too many.
std::optional<queue_offset> popped_queue::end_without_backlogs() const {
  const auto& buffered = unused_.messages();
  if (unused_.backlog_count() > 0) return std::nullopt;
  if (buffered.empty()) return next_;
  if (buffered.front().offset >= given_end_) return buffered.front().offset;
  if (open_.size() + buffered.size() > again_max) return std::nullopt;
  return given_end_;
}

void popped_queue::drop_expired(queue_offset min) {
  assert(has_unused());
  if (std::exchange(checked_min_, min) != min && unused_.messages().front().offset < min)
    unused_.reset(unused_.as_backlogs());
}

void popped_queue::drop_unused() {
  const auto end = end_without_backlogs();
  if (!end) return unused_.reset(unused_.as_backlogs());
  next_ = *end;
  for (const auto& one : unused_.messages())
    if (one.offset < next_) open_.restore({one.offset, 0, 0, one.record.order()}, {}, 0);
  unused_.reset();
}

// -- giving ---------------------------------------------------------------------------------------

void popped_queue::fill(response& to) {
  for (auto i = again_.begin(); i != again_.end();) {
    const auto offset = (i++)->first;
    if ((to.wanted.takes_retries || !open_.was_received(offset)) && !give_again(to, offset)) break;
  }
  using choice = pop_buffer::choice;
  unused_.offer([&](const pop_buffer::message& one) {
    if (to.is_full() || open_.size() >= open_max || !to.has_room(one.record.bytes()))
      return choice::stop;
    const auto order = order_for(to, one.record);
    if (!open_.may_go(to, order, one.offset)) return choice::keep;
    if (to.wanted.accepts(one.record.bytes()))
      open_.deliver(to, one.offset, one.record.bytes(), order);
    else // C16: it waits in the table for another member, and its message group waits behind it
      open_.restore({one.offset, 0, 0, order}, {}, 0);
    given_end_ = std::max(given_end_, one.offset + 1);
    return choice::take;
  });
}

bool popped_queue::can_fill(const response& to) const {
  const auto is_free = [&](const auto& one) {
    const auto& [offset, record] = one;
    return open_.may_go(to, order_for(to, record), offset) && to.wanted.accepts(record.bytes());
  };
  return std::ranges::any_of(again_, is_free)
         || (open_.size() < open_max && std::ranges::any_of(unused_.messages(), is_free));
}

// -- progress -------------------------------------------------------------------------------------

bool popped_queue::has_passed(queue_offset offset, bool is_own) const {
  if (offset >= next_) return early_.contains(offset);
  if (std::ranges::binary_search(unused_.messages(), offset, {}, &pop_buffer::message::offset))
    return false;
  // If its pop was lost with a former leader, it may be in a backlog.
  return is_own || unused_.backlog_count() == 0 || offset < committed();
}

queue_offset popped_queue::committed() const {
  const auto unused = unused_.first().value_or(next_);
  return std::min(unused, open_.first().value_or(unused));
}

std::optional<std::set<std::uint32_t>> popped_queue::unfinished_before(queue_offset end) const {
  if (next_ < end) return std::nullopt;
  std::set<std::uint32_t> result;
  for (const auto& [order, offset] : open_.orders())
    if (offset < end) result.insert(order);
  for (const auto& [order, offset] : unused_.as_backlogs())
    if (offset < end) result.insert(order);
  return result;
}

pop_progress popped_queue::progress(const local_queue& queue, time_point now,
                                    wall_time_ms wall) const {
  CAFMQ_EXPENSIVE_ASSERT(committed() <= next_);
  CAFMQ_EXPENSIVE_ASSERT(
    std::ranges::is_sorted(unused_.messages(), {}, &pop_buffer::message::offset));
  const auto end = end_without_backlogs();
  pop_progress result{queue, since_, wall, end ? *end : unused_.first().value_or(next_)};
  if (!end) result.ahead = {next_, {}, unused_.as_backlogs()};
  for (const auto& one : open_.saved(now, wall))
    (one.offset < result.next ? result.open : result.ahead.open).push_back(one);
  if (!end) return result;
  for (const auto& one : unused_.messages()) // others of their groups are not finished
    if (one.offset < *end) result.open.push_back({one.offset, 0, 0, one.record.order()});
  std::ranges::sort(result.open, {}, &open_message::offset);
  return result;
}

} // namespace cafmq
