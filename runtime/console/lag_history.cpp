#include "runtime/console/lag_history.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "messages/admin/lag_report.hpp"

namespace cafmq::web {

namespace {

constexpr std::int64_t between_moments_ms = 10'000;
constexpr std::size_t moments_max = 360;

} // namespace

void lag_history::add(const std::vector<group_summary>& groups, wall_time_ms now,
                      const lag_details_table& details) {
  if (now - taken_at_ < between_moments_ms && now >= taken_at_) return;
  taken_at_ = now;
  std::map<group_name, std::deque<lag_moment>> still_there;
  for (const auto& group : groups) {
    if (!group.consumers) continue;
    auto& moments = still_there[group.group];
    if (const auto known = groups_.find(group.group); known != groups_.end())
      moments = std::move(known->second);
    if (details_of(details, group).accuracy == lag_accuracy::unknown) continue;
    if (moments.size() == moments_max) moments.pop_front();
    moments.push_back({now, group.lag});
  }
  groups_ = std::move(still_there);
}

std::vector<lag_moment> lag_history::of(const group_name& group, wall_time_ms since) const {
  std::vector<lag_moment> result;
  const auto known = groups_.find(group);
  if (known != groups_.end())
    std::ranges::copy_if(known->second, std::back_inserter(result),
                         [=](const lag_moment& one) { return one.at > since; });
  return result;
}

} // namespace cafmq::web
