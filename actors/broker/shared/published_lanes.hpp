#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "actors/rules/lane_family.hpp"
#include "actors/support/rate_meter.hpp"
#include "messages/admin/lane_report.hpp"
#include "messages/group_flow.hpp"

namespace cafmq {

lane_state state_of_lane(const lane_family& family, const group_name& lane);

/// What a broker's main loop publishes of its lanes. Any thread may read it.
class published_lanes {
public:
  struct activity {
    rate_meter delivered{};
    rate_meter returned{}; ///< for a retry
    std::int64_t handed_over = 0;
    std::string problem{};
  };

  /// Null: the group is in none, and its activity is forgotten.
  void set_family(const group_name& group, const family_pointer& family);
  /// Calls `change` with the group's activity, if it is in a family.
  template <class Change>
  void update(const group_name& group, const Change& change) {
    const std::lock_guard lock{mutex_};
    if (families_.contains(group)) change(activities_[group]);
  }
  void set_problem(const group_name& group, const std::string& problem);
  void clear_activities();

  /// The rows of the group's family, or of all, without what the lag monitor knows.
  std::vector<lane_status> rows(const group_name& only, rate_meter::time_point now) const;

private:
  lane_status row(const lane_family& family, const group_name& group,
                  rate_meter::time_point now) const;

  mutable std::mutex mutex_; ///< a reader holds it for one row at a time
  lane_families families_;
  std::map<group_name, activity> activities_;
};

} // namespace cafmq
