#include "runtime/testing/scenario/real/held_bytes.hpp"

#include <algorithm>
#include <cassert>

namespace cafmq::scenario {

namespace {

constexpr std::chrono::milliseconds first_repetition{200};
/// TCP goes on for a quarter of an hour; a story does not wait for that.
constexpr std::chrono::milliseconds repetition_max{10'000};

} // namespace

void held_bytes::add(std::string_view bytes, time_point arrives) {
  if (bytes.empty()) return;
  if (!pieces_.empty()) arrives = std::max(arrives, pieces_.back().arrives);
  pieces_.push_back({std::string{bytes}, arrives});
  size_ += bytes.size();
}

std::string_view held_bytes::arrived(time_point now) const {
  if (pieces_.empty() || pieces_.front().arrives > now) return {};
  return std::string_view{pieces_.front().bytes}.substr(taken_);
}

void held_bytes::take(std::size_t count) {
  assert(!pieces_.empty() && taken_ + count <= pieces_.front().bytes.size());
  taken_ += count;
  size_ -= count;
  if (taken_ < pieces_.front().bytes.size()) return;
  pieces_.pop_front();
  taken_ = 0;
}

void held_bytes::clear() { *this = {}; }

std::optional<held_bytes::time_point> held_bytes::next_arrival() const {
  if (pieces_.empty()) return std::nullopt;
  return pieces_.front().arrives;
}

std::chrono::milliseconds travel_time(const link_state& link,
                                      const std::function<std::int64_t()>& percent) {
  auto time = link.delay;
  for (auto wait = first_repetition; wait <= repetition_max && percent() < link.lost_percent;
       wait *= 2)
    time += wait;
  return time;
}

} // namespace cafmq::scenario
