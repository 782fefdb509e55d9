#include "actors/broker/deferred/delay/recall_table.hpp"

#include <algorithm>
#include <bit>
#include <cassert>
#include <functional>

namespace cafmq {

namespace {

std::uint32_t hash_of_recall(std::string_view name) {
  return static_cast<std::uint32_t>(std::hash<std::string_view>{}(name));
}

} // namespace

template <class IsWanted>
std::size_t recall_table::probe(std::uint32_t hash, IsWanted is_wanted) const {
  const auto mask = slots_.size() - 1;
  for (std::size_t at = hash & mask;; at = (at + 1) & mask)
    if (const auto& one = slots_[at];
        one.due == unused || (one.due != expired && one.hash == hash && is_wanted(one)))
      return at;
}

std::size_t recall_table::find(std::string_view name, std::uint32_t hash) const {
  return probe(hash, [&](const slot& one) {
    return std::string_view{names_}.substr(one.name_begin, one.name_size) == name;
  });
}

void recall_table::add(std::string_view name, wall_time_ms due, queue_offset at) {
  assert(due > 0);
  if (4 * (size_ + expired_) >= 3 * slots_.size()) rehash();
  const auto hash = hash_of_recall(name);
  auto& one = slots_[find(name, hash)];
  one.last = std::max(one.last, at);
  if (due <= one.due) return;
  if (one.due == unused) {
    one = {due, names_.size(), static_cast<std::uint32_t>(name.size()), hash, at};
    names_ += name;
    ++size_;
  }
  one.due = due;
  expiries_.emplace_back(due, hash);
  std::ranges::push_heap(expiries_, std::greater{});
}

bool recall_table::contains(std::string_view name, queue_offset from) const {
  if (size_ == 0) return false;
  const auto& one = slots_[find(name, hash_of_recall(name))];
  return one.due != unused && one.last >= from;
}

void recall_table::expire(wall_time_ms until) {
  for (; !expiries_.empty() && expiries_.front().first <= until; expiries_.pop_back()) {
    std::ranges::pop_heap(expiries_, std::greater{});
    auto& found =
      slots_[probe(expiries_.back().second, [=](const slot& one) { return one.due <= until; })];
    if (found.due == unused) continue; // it was recalled twice
    found.due = expired;
    --size_;
    ++expired_;
  }
  if (expired_ > size_ + slots_min) rehash();
}

void recall_table::rehash() {
  const auto former =
    std::exchange(slots_, std::vector<slot>(std::bit_ceil(std::max(slots_min, 2 * size_))));
  std::string kept;
  for (auto one : former) {
    if (one.due == unused || one.due == expired) continue;
    if (expired_ > 0)
      kept.append(names_, std::exchange(one.name_begin, kept.size()), one.name_size);
    slots_[probe(one.hash, [](const slot&) { return false; })] = one;
  }
  if (std::exchange(expired_, 0) > 0) names_.swap(kept);
}

} // namespace cafmq
