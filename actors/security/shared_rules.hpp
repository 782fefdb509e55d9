#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "messages/access.hpp"

// A proxy authenticates its clients with the users of the broker that serves the request. It asks
// for them before each batch of requests, so a change is in effect as soon as at the broker itself.

namespace cafmq::gateway {

/// Of the `access_request`, beside those in `keeper_code`. Clients cannot send it.
inline constexpr std::int32_t share_rules_code = 30'111;

/// A broker's users and policies, with those of plain_acl.yml.
struct shared_rules {
  std::shared_ptr<const access_list> rules{}; ///< null: none are known yet
  std::string digest{};
};

/// The request of a proxy that has `known`.
access_request ask_for_rules(const shared_rules& known);

/// The broker's response: the digest as remark, and the rules unless the proxy has them. `last`
/// saves computing the digest of the same rules again.
access_answer share_rules(const access_request& request, std::shared_ptr<const access_list> rules,
                          shared_rules& last);

/// Error: not_supported, from a broker of an earlier version or for a malformed response.
caf::expected<shared_rules> rules_in(const access_answer& answer, const shared_rules& known);

} // namespace cafmq::gateway
