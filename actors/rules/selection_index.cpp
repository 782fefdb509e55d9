#include "actors/rules/selection_index.hpp"

#include <cassert>
#include <cmath>
#include <set>

namespace cafmq {

selected_count selected_count::all_of(const offset_span& span) {
  if (span.size() == 0) return {};
  return {span.size(), span.size(), true, span.from};
}

void selected_count::add(const selected_count& more) {
  messages += more.messages;
  at_most += more.at_most;
  is_exact = is_exact && more.is_exact;
  const auto lower = [](auto& own, const auto& other) {
    if (other && (!own || *other < *own)) own = other;
  };
  lower(first, more.first);
  lower(first_unscanned, more.first_unscanned);
}

bool selection_index::is_edge(std::int64_t number) const {
  return number == number_of(backlog_.from) || number == number_of(cut_)
         || number == number_of(backlog_.end + -1);
}

void selection_index::focus(const offset_span& backlog, queue_offset cut) {
  if (backlog == backlog_ && cut == cut_) return;
  backlog_ = backlog;
  cut_ = cut;
  is_complete_ = false;
  counts_.clear();
  stride_ = 1;
  while (backlog.size() > limits_.block_size * limits_.blocks_max * stride_)
    stride_ *= 2;
  std::erase_if(blocks_, [this](const auto& one) {
    return one.second.scanned.within(backlog_).size() == 0
           || (one.first % stride_ != 0 && !is_edge(one.first));
  });
  for (auto& [number, one] : blocks_)
    if (!is_edge(number)) one.selected.reset();
}

offset_span selection_index::missing_in(std::int64_t number) const {
  const queue_offset start{number * limits_.block_size};
  const auto wanted = backlog_.within({start, start + limits_.block_size});
  const auto known = blocks_.find(number);
  if (known == blocks_.end()) return wanted;
  const auto& one = known->second;
  if (one.scanned.from > wanted.from) return wanted;
  if (one.selected) return {std::max(one.scanned.end, wanted.from), wanted.end};
  const bool suffices = one.scanned.end >= wanted.end && (!one.is_readable || !is_edge(number));
  return suffices ? offset_span{} : wanted;
}

std::vector<offset_span> selection_index::missing(std::int64_t offsets_max) {
  if (is_complete_ || backlog_.size() == 0) return {};
  std::vector<offset_span> all;
  const auto add = [&](std::int64_t number) {
    if (const auto span = missing_in(number); span.size() > 0) all.push_back(span);
  };
  const auto head = number_of(backlog_.from), tail = number_of(backlog_.end + -1);
  for (const auto edge : std::set{head, number_of(cut_), tail})
    add(edge);
  for (auto number = (head / stride_ + 1) * stride_; number < tail; number += stride_)
    if (!is_edge(number)) add(number);
  is_complete_ = all.empty();
  const auto wanted =
    static_cast<std::size_t>(std::max<std::int64_t>(offsets_max / limits_.block_size, 1));
  if (all.size() <= wanted) return all;
  for (std::size_t i = 0; i < wanted; ++i)
    all[i] = all[i * all.size() / wanted];
  all.resize(wanted);
  return all;
}

void selection_index::learn(const offset_span& span, const selected_offsets& selected) {
  is_complete_ = false;
  counts_.clear();
  const auto number = number_of(span.from);
  auto& one = blocks_[number];
  assert(span.size() > 0 && number_of(span.end + -1) == number);
  if (!selected) {
    one = {span, false};
    return;
  }
  if (!one.selected || one.scanned.end != span.from)
    one = {.scanned = span, .selected = std::vector<std::uint16_t>{}};
  one.scanned.end = span.end;
  if (one.count == 0 && !selected->empty()) one.first = selected->front();
  one.count += std::ssize(*selected);
  if (!is_edge(number)) return one.selected.reset();
  for (const auto offset : *selected)
    one.selected->push_back(static_cast<std::uint16_t>(offset.value % limits_.block_size));
}

std::optional<selected_count> selection_index::count_in(const block& one,
                                                        const offset_span& part) const {
  if (!one.is_readable || part.size() == 0) return std::nullopt;
  if (one.count == 0) return selected_count{};
  if (part == one.scanned) return selected_count{one.count, one.count, true, one.first};
  if (!one.selected) return std::nullopt;
  const queue_offset start{number_of(part.from) * limits_.block_size};
  const auto first = std::ranges::lower_bound(*one.selected, part.from - start);
  const auto found = std::ranges::lower_bound(*one.selected, part.end - start) - first;
  return found == 0 ? selected_count{} : selected_count{found, found, true, start + *first};
}

selected_count selection_index::count(const offset_span& span) {
  const auto [known, is_new] = counts_.try_emplace({span.from, span.end});
  if (is_new) known->second = sum_blocks(span);
  return known->second;
}

selected_count selection_index::sum_blocks(const offset_span& span) const {
  selected_count sum;
  double estimate = 0;
  auto next = span.from;
  std::int64_t last_selected = 0, last_scanned = 0;
  const auto add_gap = [&](queue_offset end, std::int64_t selected, std::int64_t scanned) {
    if (end <= next) return;
    sum.add({0, end - next, false, std::nullopt, next});
    const auto share =
      scanned == 0 ? 1.0 : static_cast<double>(selected) / static_cast<double>(scanned);
    estimate += share * static_cast<double>(end - next);
  };
  for (auto at = blocks_.lower_bound(number_of(span.from));
       at != blocks_.end() && at->second.scanned.from < span.end; ++at) {
    const auto part = at->second.scanned.within(span);
    const auto found = count_in(at->second, part);
    if (!found) continue;
    add_gap(part.from, last_selected + found->messages, last_scanned + part.size());
    sum.add(*found);
    next = part.end;
    last_selected = found->messages;
    last_scanned = part.size();
  }
  add_gap(span.end, last_selected, last_scanned);
  sum.messages += std::llround(estimate);
  return sum;
}

} // namespace cafmq
