#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <vector>

namespace cafmq {

/// A broker's part of a group's rate limit: what the others leave, and at least an equal share.
inline double rate_share(std::int64_t limit, std::vector<std::int64_t> demands) {
  std::ranges::sort(demands);
  auto rest = static_cast<double>(limit);
  for (auto count = demands.size() + 1; const auto demand : demands)
    rest -= std::clamp(static_cast<double>(demand), 0.0, rest / static_cast<double>(count--));
  return rest;
}

/// A token bucket. The size of a response is known only afterwards, so it can go into debt.
class rate_limiter {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using seconds = std::chrono::duration<double>;

  /// A request is expected to take a whole batch for this long. Then it counts as a long poll.
  static constexpr std::chrono::milliseconds reservation{5};

  void set_rate(double per_second, time_point now) {
    refill(now);
    rate_ = per_second;
  }
  /// The most messages for one request.
  std::int32_t batch() const { return std::max(1, static_cast<std::int32_t>(rate_ / 20)); }

  /// How long the next request has to wait.
  std::chrono::milliseconds delay(time_point now) {
    refill(now);
    if (tokens_ < 0) return std::chrono::ceil<std::chrono::milliseconds>(seconds{-tokens_ / rate_});
    if (now >= reserved_until_) reserved_ = 0;
    return tokens_ < reserved_ ? reservation : std::chrono::milliseconds{0};
  }
  void reserve(std::int32_t count, time_point now) {
    reserved_ += count;
    reserved_until_ = now + reservation;
  }
  void charge(std::int32_t reserved, std::int32_t delivered, time_point now) {
    refill(now);
    reserved_ = std::max(reserved_ - reserved, 0.0);
    tokens_ -= delivered;
  }
  bool is_in_debt() const { return tokens_ < 0; }

private:
  void refill(time_point now) {
    tokens_ = std::min(tokens_ + rate_ * seconds{now - filled_}.count(), rate_ / 4);
    filled_ = now;
  }

  double rate_ = 0, tokens_ = 0, reserved_ = 0;
  time_point filled_{}, reserved_until_{};
};

} // namespace cafmq
