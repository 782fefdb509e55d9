#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "messages/wire.hpp"

namespace cafmq {

// Who may do what with a broker, for clients of RocketMQ's protocol. It is one list for what
// plain_acl.yml says (RocketMQ 4) and for the users and policies that tools make (RocketMQ 5).

/// What may be done with a topic, a group or the cluster. A set of these is their sum.
enum access_action : std::uint8_t {
  may_publish = 1,
  may_subscribe = 2,
  may_create = 4,
  may_update = 8,
  may_delete = 16,
  may_get = 32,
  may_list = 64,
  may_all = 127,
};

struct access_entry {
  /// "Topic:orders", "Group:bill*", "Cluster:*", or "*" for everything.
  std::string resource;
  std::uint8_t actions = 0;
  std::string sources{}; ///< as in `names_address`; empty: from everywhere
  bool allows = true;
  bool is_default = false; ///< it counts where no other entry says anything

  bool operator==(const access_entry&) const = default;
};
CAFMQ_WIRE(access_entry)

struct access_user {
  std::string secret;
  bool is_super = false; ///< may do everything
  bool is_enabled = true;
  std::string trusted_sources{}; ///< from there everything is allowed, without a signature
  std::vector<access_entry> entries{};

  bool operator==(const access_user&) const = default;
};
CAFMQ_WIRE(access_user)

struct access_list {
  std::string trusted_sources; ///< likewise, for everybody
  std::map<std::string, access_user, std::less<>> users;
  bool applies_policies = true; ///< false: authentication without authorization

  bool operator==(const access_list&) const = default;
};
CAFMQ_WIRE(access_list)

} // namespace cafmq
