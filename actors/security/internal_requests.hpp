#pragma once

#include <cstdint>
#include <string>

#include "actors/security/principal.hpp"
#include "actors/support/audit_actor.hpp"
#include "messages/admin/users.hpp"
#include "messages/ids.hpp"
#include "messages/message_carrier.hpp"
#include "messages/remoting/command.hpp"

// Helpers for the requests about users.

namespace cafmq::gateway {

/// Whether this is one of RocketMQ's requests for users and policies. Clients may send no others.
bool is_for_clients(const access_request& request);
/// Whether it is one of those that change something.
bool is_change(const access_request& request);

/// Empty where there is no such field.
std::string field_of(const access_request& request, std::string_view name);

/// "broker-a#2".
std::string replica_name(const std::string& broker, std::int64_t member);

/// To a broker's own access keeper. Response: `users_exchanged`, empty, after one exchange with the
/// other brokers.
struct catch_up_users {};

/// The views point into `request`.
credentials credentials_of(const remoting::command& request, const ip_address& from);

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::catch_up_users)
