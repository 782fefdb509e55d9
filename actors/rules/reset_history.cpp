#include "actors/rules/reset_history.hpp"

#include <algorithm>
#include <utility>

namespace cafmq {

namespace {

// They are written with each change of the group.
constexpr std::size_t skipped_ranges_max = 256;
constexpr std::size_t reset_entries_max = 1'024; // resets and their ranges
constexpr std::size_t ranges_per_reset_max = 64;

template <class Entry>
bool is_of_queue(const Entry& entry, const local_queue& queue) {
  return entry.topic == queue.topic && entry.queue == queue.id;
}

/// What the offset had passed from the target of the reset on, without what it had skipped.
std::vector<finished_range> finished_before(const offset_jump& jump,
                                            std::vector<skipped_range> skipped) {
  std::erase_if(skipped, [&](const skipped_range& one) { return !is_of_queue(one, jump.queue); });
  std::ranges::sort(skipped, {}, &skipped_range::from);
  std::vector<finished_range> finished;
  auto next = jump.to;
  for (const auto& one : skipped) {
    if (const auto end = std::min(one.from, jump.from); next < end) finished.push_back({next, end});
    next = std::max(next, one.end);
  }
  if (next < jump.from) finished.push_back({next, jump.from});
  finished.insert(finished.end(), jump.popped.begin(), jump.popped.end());
  if (finished.size() > ranges_per_reset_max) {
    const auto end = finished.back().end;
    finished.resize(ranges_per_reset_max);
    finished.back() = {finished.back().from, end, false};
  }
  return finished;
}

void add_reset(observed_consumers& observed, const offset_jump& jump) {
  auto& resets = observed.resets;
  resets.push_back(
    {jump.queue.topic, jump.queue.id, jump.to, jump.at, finished_before(jump, observed.skipped)});
  std::size_t entries = 0;
  for (const auto& one : resets)
    entries += 1 + one.finished.size();
  while (entries > reset_entries_max) {
    entries -= 1 + resets.front().finished.size();
    observed.resets_forgotten_until = std::max(observed.resets_forgotten_until, resets.front().at);
    resets.erase(resets.begin());
  }
}

void add_skip(observed_consumers& observed, const offset_jump& jump) {
  auto& ranges = observed.skipped;
  for (auto& one : ranges)
    if (is_of_queue(one, jump.queue)) one.end = std::min(one.end, jump.to);
  ranges.push_back({jump.queue.topic, jump.queue.id, jump.from, jump.to, jump.at});
  std::erase_if(ranges, [](const skipped_range& one) { return one.from >= one.end; });
  if (ranges.size() <= skipped_ranges_max) return;
  observed.skips_forgotten_until = std::max(observed.skips_forgotten_until, ranges.front().at);
  ranges.erase(ranges.begin());
}

} // namespace

void add_jump(observed_consumers& observed, const offset_jump& jump) {
  if (jump.is_reset) add_reset(observed, jump);
  add_skip(observed, jump);
}

void forget_jumps(observed_consumers& observed, const topic_name& topic) {
  const auto is_of_topic = [&](const auto& one) { return one.topic == topic; };
  std::erase_if(observed.skipped, is_of_topic);
  std::erase_if(observed.resets, is_of_topic);
}

pass_history passes_of(const observed_consumers& observed, const queue_position& message,
                       wall_time_ms stored) {
  const auto contains = [&](const auto& range) {
    return range.from <= message.offset && message.offset < range.end;
  };
  const auto is_relevant = [&](const auto& one) {
    return is_of_queue(one, message.queue) && stored <= one.at;
  };
  pass_history history;
  if (stored <= observed.skips_forgotten_until)
    history.skips_unknown_until = observed.skips_forgotten_until;
  if (stored <= observed.resets_forgotten_until)
    history.unknown_until = observed.resets_forgotten_until;
  for (const auto& one : observed.resets) {
    if (!is_relevant(one)) continue;
    if (const auto range = std::ranges::find_if(one.finished, contains);
        range != one.finished.end()) {
      if (range->is_certain
          && (history.skips_unknown_until == 0
              || history.skips_unknown_until < history.replayed_at)) {
        history.finished_in = history.replayed_at;
        if (history.replayed_at >= history.unknown_until) history.unknown_until = 0;
      } else {
        history.unknown_until = std::max(history.unknown_until, one.at);
      }
    }
    if (one.to <= message.offset) history.replayed_at = one.at;
  }
  history.is_skipped = std::ranges::any_of(
    observed.skipped, [&](const skipped_range& one) { return is_relevant(one) && contains(one); });
  return history;
}

} // namespace cafmq
