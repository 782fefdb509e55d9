#pragma once

#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "messages/access.hpp"
#include "messages/admin/users.hpp"

// A proxy authenticates its clients with the users of the broker that serves the request. It may
// use them for the time of a lease, and the broker confirms a change only when the leases on the
// former users have ended. A broker of an earlier release grants none, and is asked before each
// batch.

namespace cafmq::gateway {

/// Of the `access_request`, beside those in `internal_code`. Clients cannot send it.
inline constexpr std::int32_t share_rules_code = 30'111;

/// The proxy counts it from its request, the broker from its response.
inline constexpr std::chrono::milliseconds rules_lease{250};

/// A broker's users and policies, with those of plain_acl.yml.
struct shared_rules {
  std::shared_ptr<const access_list> rules{}; ///< null: none are known yet
  std::string digest{};
};

/// The request of a proxy that has `known`.
access_request ask_for_rules(const shared_rules& known);
/// Of such a request, and of its response.
bool wants_lease(const access_request& request);
bool grants_lease(const access_answer& answer);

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

/// The broker's response: the digest as remark, and the rules unless the proxy has them. `last`
/// saves computing the digest of the same rules again.
access_answer share_rules(const access_request& request, std::shared_ptr<const access_list> rules,
                          shared_rules& last);

/// Error: not_supported, from a broker of an earlier version or for a malformed response.
caf::expected<shared_rules> rules_in(const access_answer& answer, const shared_rules& known);

} // namespace cafmq::gateway
