#include "actors/broker/consumer_group/unfinished_pops.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/consumer_group/delivery_table.hpp"
#include "actors/rules/lite_rules.hpp"
#include "messages/codec/properties.hpp"
#include "messages/lite.hpp"

namespace cafmq {

namespace {

/// The messages with this key are unfinished from `from` on.
void note_passed(unfinished_pops& to, std::uint32_t key, queue_offset from) {
  constexpr std::uint64_t fnv_prime = 1'099'511'628'211;
  to.passed.from = std::min(to.passed.from, from);
  for (const auto part : {std::uint64_t{key}, static_cast<std::uint64_t>(from.value)})
    to.passed_hash = (to.passed_hash ^ part) * fnv_prime;
}

void add_blocked_groups(unfinished_pops& to, const pop_progress& saved) {
  if (saved.ahead.backlogs.empty()) return;
  for (const auto& [order, from] : saved.ahead.backlogs)
    note_passed(to, order, std::max(from, saved.next));
  to.was_passed = std::make_shared<const record_selector>(
    [starts = saved.ahead.backlogs](queue_offset offset, std::string_view properties) {
      const auto found = starts.find(key_number(find_property(properties, property::sharding_key)));
      return found != starts.end() && found->second <= offset;
    });
}

void add_lite_backlogs(unfinished_pops& to, const std::vector<pop_progress>& saved) {
  std::map<std::string, queue_offset, std::less<>> backlogs;
  for (const auto& one : saved)
    if (const auto name = lite_name_in(one.queue).value_or("");
        !name.empty() && one.next.value < one.since) {
      backlogs.emplace(name, one.next);
      note_passed(to, key_number(name), one.next);
    }
  if (backlogs.empty()) return;
  to.was_passed = std::make_shared<const record_selector>(
    [starts = std::move(backlogs)](queue_offset offset, std::string_view properties) {
      const auto found = starts.find(find_property(properties, lite_topic_property));
      return found != starts.end() && found->second <= offset;
    });
}

} // namespace

std::optional<unfinished_pops> unfinished_pops_in(std::vector<pop_progress> saved,
                                                  queue_offset committed,
                                                  const std::set<queue_offset>& finished_early,
                                                  wall_time_ms now) {
  const auto whole = std::ranges::find_if(
    saved, [](const pop_progress& one) { return lite_name_in(one.queue).value_or("").empty(); });
  const auto is_ahead = [=](const pop_progress& one) { return one.committed() > committed; };
  if (whole == saved.end() || std::ranges::all_of(saved, is_ahead)) return std::nullopt;
  unfinished_pops result;
  for (auto& progress : saved) {
    progress.advance(committed);
    for (const auto* some : {&progress.open, &progress.ahead.open})
      for (const auto& one : *some)
        (one.visible_at > now ? result.hidden : result.visible).add({1, 1, true, one.offset});
  }
  result.next = std::max(whole->next, whole->ahead.end);
  result.is_rest_retained = whole->unsaved_epoch != 0;
  if (result.is_rest_retained) result.first_retained = whole->next;
  for (const auto* some : {&whole->open, &whole->ahead.open})
    if (!some->empty())
      result.first_retained = std::min(result.first_retained, some->front().offset);
  result.passed = {result.next, result.next};
  lite_name_in(whole->queue) ? add_lite_backlogs(result, saved)
                             : add_blocked_groups(result, *whole);
  while (finished_early.contains(result.next))
    result.next = result.next + 1;
  result.finished_early =
    std::distance(finished_early.lower_bound(result.next), finished_early.end());
  return result;
}

std::shared_ptr<const finished_pops::entry> finished_behind(const pop_progress& saved,
                                                            queue_offset committed) {
  const auto end = std::max(saved.next, saved.ahead.end);
  if (saved.committed() > committed || committed >= end) return nullptr;
  auto is_unfinished = [end, kept = std::make_shared<const pop_progress>(saved)](
                         queue_offset offset, std::string_view properties) {
    const bool is_ahead = offset >= kept->next;
    if (offset >= end
        || std::ranges::binary_search(is_ahead ? kept->ahead.open : kept->open, offset, {},
                                      &open_message::offset))
      return true;
    const auto& backlogs = kept->ahead.backlogs;
    const auto found = backlogs.find(key_number(find_property(properties, property::sharding_key)));
    return is_ahead && found != backlogs.end() && found->second <= offset;
  };
  return std::make_shared<const finished_pops::entry>(
    finished_pops::entry{committed, end, std::move(is_unfinished)});
}

std::vector<finished_range> finished_ranges_in(const unfinished_pops& left,
                                               const std::vector<pop_progress>& saved,
                                               queue_offset stored,
                                               const std::set<queue_offset>& finished_early) {
  std::set<queue_offset> open;
  for (const auto& progress : saved)
    for (const auto* some : {&progress.open, &progress.ahead.open})
      for (const auto& one : *some)
        open.insert(one.offset);
  std::vector<finished_range> ranges;
  const auto add = [&](queue_offset from, queue_offset end, bool is_certain) {
    if (from >= end) return;
    if (!ranges.empty() && ranges.back().end == from && ranges.back().is_certain == is_certain)
      ranges.back().end = end;
    else
      ranges.push_back({from, end, is_certain});
  };
  // From here on it depends on a message's group or lite topic, which only its record has.
  const auto passed = left.was_passed ? left.passed.from : left.next;
  const auto add_between_open = [&](queue_offset from, queue_offset end) {
    add(from, std::min(end, passed), true);
    add(std::max(from, passed), end, false);
  };
  auto next = std::max(stored, queue_offset{0});
  for (const auto offset : open) {
    add_between_open(next, std::min(offset, left.next));
    next = std::max(next, offset + 1);
  }
  add_between_open(next, left.next);
  for (const auto offset : finished_early)
    if (offset >= std::max(next, left.next)) add(offset, offset + 1, true);
  return ranges;
}

} // namespace cafmq
