#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "messages/access.hpp"
#include "messages/user_exchange.hpp"

// A proxy authenticates its clients with the users of the broker that serves the request. It may
// use them for the time of a lease, and the broker confirms a change only when the leases on the
// former users have ended.

namespace cafmq::gateway {

/// The proxy counts it from its request, the broker from its response.
inline constexpr std::chrono::milliseconds rules_lease{250};

/// A broker's users and policies, with those of plain_acl.yml.
struct shared_rules {
  std::shared_ptr<const access_list> rules{}; ///< null: none are known yet
  std::string digest{};
};

/// The leases that a broker has granted.
class granted_leases {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void grant(std::shared_ptr<const access_list> rules, time_point now);
  /// Until when a proxy may use other rules than `current`.
  time_point stale_until(const std::shared_ptr<const access_list>& current) const;

private:
  std::shared_ptr<const access_list> last_;
  time_point last_until_ = time_point::min();
  time_point former_until_ = time_point::min();
};

/// The broker's response. `last` saves computing the digest of the same rules again.
access_rules share_rules(const get_access_rules& request, std::shared_ptr<const access_list> rules,
                         shared_rules& last);

/// What a proxy has after this response to its request with `known`.
shared_rules rules_in(const access_rules& response, const shared_rules& known);

} // namespace cafmq::gateway
