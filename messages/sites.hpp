#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/site_role.hpp"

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
  std::int32_t replicas_min = 1;            ///< minInSyncReplicas, as it is in force
  std::int32_t configured_replicas_min = 1; ///< and as its file has it
  /// A learner has all that was confirmed up to so long ago; -1: it has copied nothing yet.
  std::int64_t lag_ms = -1;
  std::int64_t lag_bytes = -1; ///< likewise
  std::int64_t silent_ms = 0;  ///< the age of this report
  std::string problem{};       ///< what needs an operator, a sentence; empty: nothing

  bool operator==(const site_replica&) const = default;
};
CAFMQ_INSPECT(site_replica, site, broker, member, address, role, is_master, epoch, log_end,
              replicas_min, configured_replicas_min, lag_ms, lag_bytes, silent_ms, problem)

/// To a name server. Response: `site_listing`.
struct get_site {
  /// Empty: all. Else its replicas, and those of the others that show the newest generation.
  broker_name broker{};
};
CAFMQ_INSPECT(get_site, broker)

/// A replica to the name servers of its own site. Response: as for `get_site` with its name.
struct report_site {
  site_replica own;
  std::vector<site_replica> others{}; ///< of its name in the other site, as it has heard last
  std::string active_name_server{};   ///< a ready one of the other site; empty: none is known
};
CAFMQ_INSPECT(report_site, own, others, active_name_server)

struct site_listing {
  std::vector<site_replica> replicas{}; ///< of this site, sorted by name and id
  /// For all names, those of the other site. Also each `name_placeholder` of site_rules.hpp.
  std::vector<site_replica> others{};
  /// The registered one of the name; empty: none. For all names without any replica, it is the name
  /// of the site if that is the standby.
  std::string master{};
  bool is_ready = true;
};
CAFMQ_INSPECT(site_listing, replicas, others, master, is_ready)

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
CAFMQ_INSPECT(move_site, generation, is_active)

/// A learner to a master: `describe_log`, `follow_log`, `copy_log` or `get_records` in the form of
/// native_request.hpp, or `learner_users_type`. Response: `learner_response`. Errors: is_slave, and
/// those of the request.
struct learner_request {
  std::string learner{}; ///< its address
  std::string type{};
  std::string body{};
};
CAFMQ_INSPECT(learner_request, learner, type, body)

/// The request has the digest of the learner's users, and the response the master's, if they
/// differ.
inline constexpr const char* learner_users_type = "users";

struct learner_response {
  std::string body{};
};
CAFMQ_INSPECT(learner_response, body)

} // namespace cafmq
