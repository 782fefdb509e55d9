#pragma once

#include <deque>
#include <map>
#include <vector>

#include "messages/admin/group_summary.hpp"
#include "messages/lag.hpp"

namespace cafmq::web {

/// How many messages a group had not consumed at a time.
struct lag_moment {
  wall_time_ms at = 0;
  std::int64_t lag = 0;

  bool operator==(const lag_moment&) const = default;
};

/// How the lag of each group went in the last hour: whether it grows says more than how large it
/// is.
class lag_history {
public:
  /// More often than every ten seconds it takes nothing. An unknown lag is left out.
  void add(const std::vector<group_summary>& groups, wall_time_ms now,
           const lag_details_table& details = {});
  /// After `since`, the oldest first.
  std::vector<lag_moment> of(const group_name& group, wall_time_ms since) const;

private:
  std::map<group_name, std::deque<lag_moment>> groups_;
  wall_time_ms taken_at_ = 0;
};

} // namespace cafmq::web
