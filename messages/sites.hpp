#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/site_role.hpp"
#include "messages/wire.hpp"

// Learners, and the two sites of a cluster (decision 0042). Only `get_site` and `learner_request`
// pass from one site to the other, and neither changes anything there.

namespace cafmq {

/// A learner, or any replica of a cluster with two sites.
struct site_replica {
  std::string site{}; ///< empty: a learner without a site of its own
  broker_name broker{};
  std::int64_t member = 0;
  std::string address{};
  site_role role{};
  bool is_master = false;
  std::int64_t epoch = 0; ///< the newest master epoch that it knows
  log_position log_end{};
  std::int32_t replicas_min = 1; ///< minInSyncReplicas, as it is in force
  /// A learner has all that was confirmed up to so long ago; -1: it has copied nothing yet.
  std::int64_t lag_ms = -1;
  std::int64_t lag_bytes = -1;    ///< likewise
  std::int64_t silent_ms = 0;     ///< the age of this report
  std::string problem{};          ///< of its role or replication, a sentence; empty: none
  std::string store_problem{};    ///< likewise of a learner's store and users
  bool awaits_other_site = false; ///< its site is empty, and does not know the other one's stores

  bool operator==(const site_replica&) const = default;
};
CAFMQ_WIRE(site_replica)

/// To a name server. Response: `site_listing`.
struct get_site {
  /// Empty: all. Else its replicas, and those of the others that show the newest generation.
  broker_name broker{};
};
CAFMQ_WIRE(get_site)

/// A replica to the name servers of its own site. Response: as for `get_site` with its name.
struct report_site {
  site_replica own;
  std::vector<site_replica> others{};  ///< of its name in the other site, as it has heard last
  std::string active_name_server{};    ///< a ready one of the other site; empty: none is known
  std::vector<broker_name> uncopied{}; ///< as the other site has listed them
};
CAFMQ_WIRE(report_site)

struct site_listing {
  std::vector<site_replica> replicas{}; ///< of this site, sorted by name and id
  /// For all names, those of the other site.
  std::vector<site_replica> others{};
  std::string master{}; ///< the registered one of the name; empty: none
  bool is_ready = true;
  /// Broker names that the standby needs a learner of. The active site lists them for one name, and
  /// the standby for all names.
  std::vector<broker_name> uncopied{};
  std::string standby_site{}; ///< for all names, if no replica runs and this site is the standby
};
CAFMQ_WIRE(site_listing)

/// An operator to a replica; it can be repeated. Response: `site_replica`, when it has obeyed.
/// Errors: not_supported, without a second site; is_slave, if only a master can obey;
/// invalid_parameter, for an outdated generation; io_error.
struct move_site {
  std::int64_t generation = 0;
  /// True: a learner becomes a replica with what it has. False: a master hands over, and a learner
  /// gives up the handovers of earlier generations. An active replica that is told its own
  /// generation records that its site was chosen again.
  bool is_active = false;
};
CAFMQ_WIRE(move_site)

/// A learner to a master: `describe_log`, `follow_log`, `copy_log`, `get_records` or
/// `exchange_users` in the form of native_request.hpp. A table of users is ignored. Response:
/// `learner_response`. Errors: is_slave, and those of the request.
struct learner_request {
  std::string learner{}; ///< its address
  std::string type{};
  std::string body{};
  /// An operator asks a learner for its users, which its master may lack.
  bool wants_unmerged_users = false;
};
CAFMQ_WIRE(learner_request)

struct learner_response {
  std::string body{};
};
CAFMQ_WIRE(learner_response)

} // namespace cafmq
