#include "actors/broker/deferred/delay/timer_index.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>
#include <cstdlib>
#include <functional>

#include "actors/broker/deferred/due_batches.hpp"

namespace cafmq {

namespace {

/// Times of delivery are later than this (in 2001). What other programs have written into a unit is
/// the hash of a tag, which is smaller.
constexpr std::int64_t due_min = 1'000'000'000'000;

} // namespace

std::string to_text(const timer_mark& mark) {
  return std::to_string(mark.until) + " " + std::to_string(mark.seen.value) + " "
         + std::to_string(mark.first.value);
}

std::optional<timer_mark> read_timer_mark(std::string_view text) {
  timer_mark mark;
  const auto* at = text.data();
  const auto* end = text.data() + text.size();
  for (auto* field : {&mark.until, &mark.seen.value, &mark.first.value}) {
    if (field != &mark.until && (at == end || *at++ != ' ')) return std::nullopt;
    const auto [rest, problem] = std::from_chars(at, end, *field);
    if (problem != std::errc{} || *field < 0) return std::nullopt;
    at = rest;
  }
  return at == end ? std::optional{mark} : std::nullopt;
}

timer_mark confined(timer_mark mark, queue_offset end) {
  mark.seen = std::min(mark.seen, end);
  mark.first = std::min(mark.first, end);
  return mark;
}

timer_index::timer_index(const timer_mark& known, wall_time_ms now)
    : known_(known), began_(now), next_(known.first), first_(known.first), until_(known.until) {}

void timer_index::add(std::int64_t code) {
  const auto offset = next_.value;
  next_ = next_ + 1;
  closed_.push_back(false);
  if (code >= due_min)
    put(offset, code);
  else
    unread_.insert(offset);
}

void timer_index::skip_to(queue_offset offset) {
  if (closed_.empty()) first_ = next_ = std::max(next_, offset);
  for (; next_ < offset; next_ = next_ + 1)
    closed_.push_back(true);
}

void timer_index::put(std::int64_t offset, wall_time_ms due) {
  if (offset < known_.seen.value && due <= known_.until) return close(offset);
  waiting_.push_back({due, offset});
  std::push_heap(waiting_.begin(), waiting_.end(), std::greater{});
}

std::optional<queue_offset> timer_index::unread() const {
  if (unread_.empty()) return std::nullopt;
  return queue_offset{*unread_.begin()};
}

/// A recall goes when the message would have come: until then somebody may ask.
void timer_index::learn(std::int64_t code, const std::string& name) {
  assert(!unread_.empty());
  const auto offset = *unread_.begin();
  unread_.erase(unread_.begin());
  if (code == 0) return close(offset); // it does not say when: nobody can deliver it
  if (code < 0) recalled_.insert_or_assign(name, -code);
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
  until_ = waiting_.empty() ? now : std::min(now, waiting_.front().due - 1);
  std::ranges::sort(due, {}, &due_timer::offset);
  return due;
}

void timer_index::finish() {
  for (const auto offset : taken_)
    close(offset);
  taken_.clear();
  std::erase_if(recalled_, [&](const auto& one) { return one.second <= until_; });
}

void timer_index::close(std::int64_t offset) {
  closed_[static_cast<std::size_t>(offset - first_.value)] = true;
  while (!closed_.empty() && closed_.front()) {
    closed_.pop_front();
    first_ = first_ + 1;
  }
}

} // namespace cafmq
