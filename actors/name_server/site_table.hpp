#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "messages/sites.hpp"

namespace cafmq {

/// What learners, and the replicas of a cluster with two sites, have reported to a name server.
class site_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// How long a promoted site waits for all its masters. A client keeps a partial route for 30 s.
  static constexpr std::chrono::seconds promotion_wait{5};

  explicit site_table(std::chrono::milliseconds kept_for = {}) : kept_for_(kept_for) {}

  /// True: the replica's role has changed, or the site that it knows to be active.
  bool hear(report_site report, time_point now);
  void expire(time_point now);
  /// An operator has removed this replica. False: it is running, or unknown.
  bool forget(const broker_name& broker, std::int64_t member, time_point now);

  site_listing listing(const broker_name& broker, time_point now) const;

  /// Why clients should use the other site; empty: this one is active, or the only one.
  std::string obstacle(time_point now) const;
  /// Where they go then; empty: that is not known.
  std::string active_name_server(time_point now) const;

private:
  struct entry {
    report_site report;
    time_point heard;
  };

  std::vector<site_replica> own_site(time_point now) const;

  std::chrono::milliseconds kept_for_;
  std::map<std::tuple<broker_name, std::int64_t>, entry> entries_;
  std::int64_t generation_ = 0;           // the newest that a replica of this site has reported
  std::optional<time_point> promoted_at_; // when the first learner became active in it
};

} // namespace cafmq
