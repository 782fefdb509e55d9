#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/controller/reign_register.hpp"

namespace cafmq {

/// Which replicas a controller hears, whether it leads or not. A leader that has lost a master
/// compares its count with the others', and passes the leadership to one that hears more. So a
/// partition between the leader and the replicas costs no master its lease.
class report_tally {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void hear(const report_member& report, time_point now);
  /// The replica does not get this controller's responses, so hearing it is of no use.
  void forget(const broker_name& broker, std::int64_t member) { heard_.erase({broker, member}); }
  /// Replicas report four times in a lease. The leader counts over a longer time than the others,
  /// so that a replica which has stopped is never missed by the leader first. One that has a vote
  /// in `agreed` counts twice, because an election needs those.
  std::uint64_t count(const reign_register& agreed, bool as_leader, std::chrono::milliseconds lease,
                      time_point now);

private:
  struct last_report {
    report_member report;
    time_point at;
  };

  std::map<std::pair<broker_name, std::int64_t>, last_report> heard_;
};

} // namespace cafmq
