#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "messages/admin/cluster_info.hpp"
#include "messages/sites.hpp"

namespace cafmq {

/// What a name server knows of its site without a running replica. It is kept across restarts.
struct standby_record {
  std::string site{};                      ///< empty: it is not the standby
  std::vector<std::string> name_servers{}; ///< of the other site
  std::set<broker_name> brokers{};         ///< that a move must include

  bool operator==(const standby_record&) const = default;
};

/// What learners, and the replicas of a cluster with two sites, have reported to a name server.
class site_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// How long a promoted site waits for all its masters. A client keeps a partial route for 30 s.
  static constexpr std::chrono::seconds promotion_wait{5};

  /// How long clients are held while no active site is known, as during a move.
  static constexpr std::chrono::seconds holding_time{5};

  explicit site_table(std::chrono::milliseconds kept_for = {}, standby_record saved = {},
                      time_point now = {});

  /// Call it regularly. A broker that registers without a site shows that there is only one now.
  const standby_record& review(bool has_brokers, time_point now);
  /// Whether the name server must look for the active site itself, because no learner tells it.
  bool needs_probe(time_point now) const;
  /// True: that name server of the other site serves clients.
  bool take_probe(const std::string& address, const site_listing& listing, time_point now);
  /// Whether clients are passed on or held. Otherwise they are served, or turned away at once.
  bool forwards(time_point now) const;

  /// True: the replica's role has changed, or whether it knows an active site.
  bool hear(report_site report, time_point now);
  void expire(time_point now);
  /// An operator has removed this replica. False: it is running, or unknown.
  bool forget(const broker_name& broker, std::int64_t member, time_point now);

  site_listing listing(const broker_name& broker, time_point now) const;
  /// For the other site: each broker name that none of its replicas copies.
  std::vector<broker_name> uncopied_names(time_point now) const;
  /// The replicas that a move has not made active yet, or that may still lack their master. Their
  /// cluster is not known.
  std::vector<missing_broker> moving_replicas(time_point now) const;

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

  bool has_replica_of(const broker_name& broker) const;
  void note_absent_names(const report_site* before, const report_site& report, time_point now);
  std::string told_name_server(time_point now) const;

  std::chrono::milliseconds kept_for_;
  standby_record record_;
  std::string probed_; // the last one that was ready
  time_point probed_at_{};
  std::optional<time_point> stranded_since_; // a standby that knows no active site
  std::map<std::tuple<broker_name, std::int64_t>, entry> entries_;
  // Broker names without an entry, and when they were last mentioned.
  std::map<broker_name, time_point> absent_;
  // Learners go on mentioning a forgotten name until they have a newer listing.
  std::map<broker_name, time_point> forgotten_;
  std::int64_t generation_ = 0;           // the newest that a replica of this site has reported
  std::optional<time_point> promoted_at_; // when the first learner became active in it
};

} // namespace cafmq
