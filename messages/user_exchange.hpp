#pragma once

#include <map>
#include <optional>
#include <string>

#include "messages/access.hpp"
#include "messages/ids.hpp"
#include "messages/wire.hpp"

// What nodes ask a broker about its users. Each request fails with no_permission if it has none.

namespace cafmq {

/// Gives a broker a table of users to merge with its own. Response: `users_exchanged`.
struct exchange_users {
  std::string cluster;
  std::string digest{}; ///< SHA-256 of the table that the sender has
  std::string table{};  ///< empty: the sender only asks
};
CAFMQ_WIRE(exchange_users)

struct users_exchanged {
  std::string replica{}; ///< the broker's `replica_name`
  std::string table{};   ///< empty: the sender has it already
};
CAFMQ_WIRE(users_exchanged)

/// A name server has no users, so it lets a broker check a client's signed request. Response:
/// `signature_checked`.
struct check_signature {
  std::map<std::string, std::string> fields;
  std::string body;
  std::string client_host;
  topic_name topic; ///< the user needs Delete on it; empty: Update on the cluster
};
CAFMQ_WIRE(check_signature)

struct signature_checked {
  std::string user{};
  std::string refusal{}; ///< empty: the request is permitted
};
CAFMQ_WIRE(signature_checked)

/// A proxy asks for the users and policies, and gets a lease on them. Response: `access_rules`.
struct get_access_rules {
  std::string digest; ///< of those that the proxy has
};
CAFMQ_WIRE(get_access_rules)

struct access_rules {
  std::string digest;
  std::optional<access_list> rules{}; ///< nullopt: the proxy has them
};
CAFMQ_WIRE(access_rules)

} // namespace cafmq
