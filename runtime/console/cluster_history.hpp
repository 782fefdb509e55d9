#pragma once

#include <deque>
#include <map>
#include <string>

#include "messages/replication_status.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

namespace cafmq::web {

/// How much a cluster did between two looks.
struct activity {
  wall_time_ms at = 0;
  double in = 0; ///< messages a second, as all masters together stored them
  double out = 0;
  double half_ms = 0;  ///< half of the sends were acknowledged within so many milliseconds,
  double worst_ms = 0; ///< and 99 of 100 within these; 0: there were none
};

/// Something that has happened to a cluster.
struct cluster_event {
  wall_time_ms at = 0;
  bool is_bad = false;
  std::string what; ///< a sentence
};

/// The time within which `share` of these took place, in milliseconds; 0: there were none. It is as
/// exact as the limits of `duration_counts`.
double quantile_ms(const duration_counts& counts, double share);

/// What somebody who looks at a cluster every few seconds has seen of it.
class cluster_history {
public:
  void add(const cluster_report& report, wall_time_ms now);

  const std::deque<activity>& activities() const { return activities_; } ///< the oldest first
  const std::deque<cluster_event>& events() const { return events_; }    ///< likewise

private:
  struct seen_broker {
    broker_name name;
    broker_duty duty = broker_duty::joining;
    bool answers = true;
    bool accepts = true;
    wall_time_ms started_at = 0;
    std::int64_t in = 0;
    std::int64_t out = 0;
    duration_counts sends;
  };
  using brokers = std::map<std::string, seen_broker>; ///< by address

  void measure(const brokers& now_seen, wall_time_ms now);
  void compare(const cluster_report& report, const brokers& now_seen, wall_time_ms now);
  void tell(wall_time_ms now, bool is_bad, std::string what);

  brokers seen_;
  wall_time_ms looked_at_ = 0; ///< 0: never
  std::deque<activity> activities_;
  std::deque<cluster_event> events_;
};

} // namespace cafmq::web
