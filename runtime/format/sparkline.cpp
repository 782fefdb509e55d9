#include "runtime/format/sparkline.hpp"

#include <algorithm>
#include <cmath>

namespace cafmq {

std::string sparkline(const std::vector<std::int64_t>& numbers, std::size_t width) {
  static constexpr const char* heights[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  constexpr std::int64_t above_zero = std::size(heights) - 1;
  const auto count = std::min(width, numbers.size());
  const auto shown = numbers.end() - static_cast<std::ptrdiff_t>(count);
  const auto largest = count == 0 ? 0 : *std::max_element(shown, numbers.end());
  std::string line(width - count, ' ');
  for (auto number = shown; number != numbers.end(); ++number) {
    const auto part =
      static_cast<double>(*number) / static_cast<double>(std::max(largest, *number));
    line += *number <= 0 ? heights[0] : heights[std::lround(std::ceil(part * above_zero))];
  }
  return line;
}

void rate_history::add(std::int64_t total, time_point now) {
  const std::chrono::duration<double> passed = now - read_at_;
  if (was_read_ && passed.count() > 0) {
    const auto grown = total < total_ ? total : total - total_;
    rates_.push_back(std::lround(static_cast<double>(grown) / passed.count()));
    if (rates_.size() > rates_max) rates_.erase(rates_.begin());
  }
  total_ = total;
  read_at_ = now;
  was_read_ = true;
}

} // namespace cafmq
