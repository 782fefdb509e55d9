#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace cafmq::audit {

/// Decides which refusals are logged. In each period a refusal is logged once, and one host cannot
/// use up the lines of the others.
class refusal_limit {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::seconds period{10};
  static constexpr std::size_t lines_per_host = 10;
  static constexpr std::size_t hosts_max = 20;

  /// Starts a new period if the current one is over, and returns how many refusals that left out.
  std::int64_t advance(time_point now);
  /// Whether to log this refusal.
  bool admit(const std::string& host, const std::string& reason);

private:
  time_point start_{};
  std::map<std::string, std::set<std::string>> logged_; ///< reasons by host
  std::int64_t omitted_ = 0;
};

} // namespace cafmq::audit
