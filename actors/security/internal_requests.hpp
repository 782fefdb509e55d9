#pragma once

#include <cstdint>
#include <string>

#include "actors/security/principal.hpp"
#include "actors/support/audit_actor.hpp"
#include "messages/access.hpp"
#include "messages/ids.hpp"
#include "messages/remoting/command.hpp"
#include "messages/user_exchange.hpp"

// What the nodes of a cluster put into an `access_request`. A version without replicated users
// answers these codes with invalid_parameter, as long as no field is named username or subject.

namespace cafmq::gateway {

enum class internal_code : std::int32_t {
  exchange_users = exchange_users_code,
  /// See `signature_check`. The response has the user's name as remark.
  check_signature = 30'102,
  /// The response comes after one exchange with the other brokers.
  catch_up = 30'103,
};

/// Whether this is one of RocketMQ's requests for users and policies. Clients may send no others.
bool is_for_clients(const access_request& request);
/// Whether it is one of those that change something.
bool is_change(const access_request& request);

/// Empty where there is no such field.
std::string field_of(const access_request& request, std::string_view name);

/// "broker-a#2".
std::string replica_name(const std::string& broker, std::int64_t member);

/// For whom a session passes a request on.
struct access_caller {
  audit::origin origin;
  bool is_super = false;
};
/// Overwrites whatever the client has put into these fields.
void set_caller(access_request& request, const access_caller& caller);
access_caller caller_of(const access_request& request);

/// A name server has no users, so it lets a broker check a client's signed request. That needs
/// Delete on `topic`, or without one Update on the cluster.
access_request signature_check(const remoting::command& request, const audit::origin& from,
                               const topic_name& topic);
/// The client's request in a `signature_check`; its views point into `check`.
remoting::command checked_request(const access_request& check);

/// The views point into `request`.
credentials credentials_of(const remoting::command& request, const ip_address& from);

} // namespace cafmq::gateway
