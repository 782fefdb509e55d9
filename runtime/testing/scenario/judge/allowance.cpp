#include "runtime/testing/scenario/judge/allowance.hpp"

#include <algorithm>
#include <charconv>

namespace cafmq::scenario {

namespace {

constexpr bool is_table_complete() {
  for (std::size_t i = 0; i < allowance_table.size(); ++i)
    if (static_cast<std::size_t>(allowance_table[i].id) != i) return false;
  return allowance_table.back().id == allowance::operator_election;
}
static_assert(is_table_complete(), "allowance_table needs one row for each enumerator, in order");

} // namespace

bool applies(allowance which, const story& of) {
  return !of.is_strict
         || (!allowance_table[static_cast<std::size_t>(which)].excuses_loss
             && which != allowance::operator_election);
}

allowance_counts::allowance_counts(std::string_view text) {
  for (auto& count : counts_) {
    const auto end = std::min(text.find(','), text.size());
    std::from_chars(text.data(), text.data() + end, count);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
}

std::string allowance_counts::str() const {
  std::string text;
  for (const auto count : counts_)
    text += std::to_string(count) + ',';
  return text;
}

allowance_counts& allowance_counts::operator+=(const allowance_counts& other) {
  for (std::size_t i = 0; i < counts_.size(); ++i)
    counts_[i] += other.counts_[i];
  return *this;
}

allowance_counts allowance_counts::each_once() const {
  auto once = *this;
  for (auto& count : once.counts_)
    count = std::min<std::int64_t>(count, 1);
  return once;
}

} // namespace cafmq::scenario
