#include "runtime/cli/terminal/line_ranges.hpp"

#include <algorithm>
#include <iterator>

namespace cafmq::program {

void line_ranges::add(std::int64_t first, std::int64_t last) {
  auto next = last_by_first_.upper_bound(first);
  if (next != last_by_first_.begin() && std::prev(next)->second + 1 >= first) --next;
  while (next != last_by_first_.end() && next->first <= last + 1) {
    first = std::min(first, next->first);
    last = std::max(last, next->second);
    next = last_by_first_.erase(next);
  }
  last_by_first_.emplace_hint(next, first, last);
}

std::string line_ranges::text() const {
  std::string text;
  for (const auto& [first, last] : last_by_first_) {
    text.append(text.empty() ? "" : ", ").append(std::to_string(first));
    if (last > first) text.append("-").append(std::to_string(last));
  }
  return text;
}

} // namespace cafmq::program
