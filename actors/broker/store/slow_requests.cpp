#include "actors/broker/store/slow_requests.hpp"

#include <utility>

namespace cafmq {

std::optional<std::int64_t> slow_requests::next_line(clock::time_point now) {
  constexpr std::chrono::seconds between_lines{5};
  if (now < quiet_until_) {
    ++left_out_;
    return std::nullopt;
  }
  quiet_until_ = now + between_lines;
  return std::exchange(left_out_, 0);
}

} // namespace cafmq
