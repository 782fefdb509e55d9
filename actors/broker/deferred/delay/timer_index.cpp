#include "actors/broker/deferred/delay/timer_index.hpp"

#include <algorithm>
#include <cassert>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <utility>

#include "actors/broker/deferred/due_batches.hpp"
#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

constexpr std::int64_t timers_per_block = 512;
constexpr std::size_t earlier_ranges_max = 64;

} // namespace

timer_mark confined(timer_mark mark, queue_offset end) {
  mark.seen = std::min(mark.seen, end);
  mark.first = std::min(mark.first, end);
  for (auto& one : mark.earlier)
    one.seen = std::min(one.seen, end);
  return mark;
}

timer_index::timer_index(const timer_mark& known, wall_time_ms now)
    : known_(known), began_(std::max({now, known.until, known.in_doubt_until})),
      next_(known.first), newest_{known.until, known.seen}, earlier_(known.earlier) {}

void timer_index::add(std::int64_t code) {
  const auto offset = next_.value;
  next_ = next_ + 1;
  if (code >= timer_due_min && known_.covers({offset}, code)) return;
  const auto place = offset % timers_per_block;
  // Offsets ascend, so the block is the last one or follows it.
  const auto last = open_.empty() ? open_.end() : std::prev(open_.end());
  open_.try_emplace(last, offset - place)->second.set(static_cast<std::size_t>(place));
  if (code >= timer_due_min)
    put(offset, code);
  else
    unread_.push_back({offset});
}

void timer_index::skip_to(queue_offset offset) { next_ = std::max(next_, offset); }

timer_mark timer_index::mark() const {
  timer_mark result{newest_.until, newest_.seen, first_open({0})};
  std::ranges::copy_if(earlier_, std::back_inserter(result.earlier),
                       [&](const timer_range& one) { return one.seen > result.first; });
  if (began_ > result.until && !open_.empty()) result.in_doubt_until = began_;
  return result;
}

/// T4: progress never shrinks. Beyond the limit, the range that the clock will reach first is
/// dropped, and its timers are found by their keys.
void timer_index::advance(timer_range taken) {
  earlier_.push_back(std::exchange(newest_, taken));
  const auto first = first_open({0});
  std::erase_if(earlier_,
                [&](const timer_range& one) { return taken.includes(one) || one.seen <= first; });
  if (earlier_.size() > earlier_ranges_max)
    earlier_.erase(std::ranges::min_element(earlier_, {}, &timer_range::until));
}

queue_offset timer_index::first_open(queue_offset from) const {
  for (auto one = open_.upper_bound(from.value - timers_per_block); one != open_.end(); ++one)
    for (auto place = std::max<std::int64_t>(from.value - one->first, 0); place < timers_per_block;
         ++place)
      if (one->second[static_cast<std::size_t>(place)]) return {one->first + place};
  return next_;
}

void timer_index::put(std::int64_t offset, wall_time_ms due) {
  if (known_.covers({offset}, due)) return close(offset);
  waiting_.push_back({due, offset});
  std::push_heap(waiting_.begin(), waiting_.end(), std::greater{});
}

std::optional<queue_offset> timer_index::unread() const {
  if (unread_.empty()) return std::nullopt;
  return unread_.front();
}

std::vector<queue_offset> timer_index::unread(std::size_t count_max) const {
  const auto count = static_cast<std::ptrdiff_t>(std::min(count_max, unread_.size()));
  return {unread_.begin(), unread_.begin() + count};
}

/// A recall goes when the message would have come: until then somebody may ask.
void timer_index::learn(std::int64_t code, const std::string& name) {
  assert(!unread_.empty());
  const auto offset = unread_.front().value;
  unread_.pop_front();
  if (code == 0) return close(offset); // it does not say when: nobody can deliver it
  if (code < 0 && !planted(bug::ignore_recall)) recalled_.add(name, -code, {offset});
  put(offset, std::abs(code));
}

std::optional<wall_time_ms> timer_index::next_due() const {
  if (waiting_.empty()) return std::nullopt;
  return waiting_.front().due;
}

std::vector<due_timer> timer_index::take_due(wall_time_ms now, std::size_t count_max) {
  assert(taken_.empty() && unread_.empty());
  std::vector<due_timer> due;
  while (!waiting_.empty() && waiting_.front().due <= now && due.size() < count_max) {
    const auto first = waiting_.front();
    std::pop_heap(waiting_.begin(), waiting_.end(), std::greater{});
    waiting_.pop_back();
    taken_.push_back(first.offset);
    due.push_back({{first.offset}, first.due <= began_ + looked_back_for});
  }
  advance({waiting_.empty() ? now : std::min(now, waiting_.front().due - 1), next_});
  std::ranges::sort(due, {}, &due_timer::offset);
  return due;
}

bool timer_index::is_finished(queue_offset offset) const {
  const auto place = offset.value % timers_per_block;
  const auto found = open_.find(offset.value - place);
  return offset < next_
         && (found == open_.end() || !found->second[static_cast<std::size_t>(place)]);
}

void timer_index::finish() {
  for (const auto offset : taken_)
    close(offset);
  taken_.clear();
  recalled_.expire(newest_.until);
}

void timer_index::close(std::int64_t offset) {
  const auto place = offset % timers_per_block;
  const auto found = open_.find(offset - place);
  if (found->second.reset(static_cast<std::size_t>(place)).none()) open_.erase(found);
}

} // namespace cafmq
