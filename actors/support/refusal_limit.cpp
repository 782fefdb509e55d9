#include "actors/support/refusal_limit.hpp"

#include <utility>

namespace cafmq::audit {

std::int64_t refusal_limit::advance(time_point now) {
  if (now >= start_ && now < start_ + period) return 0;
  start_ = now;
  logged_.clear();
  return std::exchange(omitted_, 0);
}

bool refusal_limit::admit(const std::string& host, const std::string& reason) {
  if (logged_.size() < hosts_max || logged_.contains(host)) {
    auto& reasons = logged_[host];
    if (reasons.size() < lines_per_host && reasons.insert(reason).second) return true;
  }
  ++omitted_;
  return false;
}

} // namespace cafmq::audit
