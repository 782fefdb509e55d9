#pragma once

#include <cstdint>

#include "actors/gateway/grpc/wire_values.hpp"
#include "actors/rules/client_software.hpp"
#include "messages/group_settings.hpp"
#include "messages/message_type.hpp"
#include "messages/topic_route.hpp"

// What a client learns before it sends or receives: routes, assignments and settings.

namespace cafmq::gateway::grpc {

inline constexpr std::int32_t receive_count_max = 32;
inline constexpr std::chrono::seconds push_polling{20};

/// Every queue is served at `endpoints`, the address that the client has used.
pb::QueryRouteResponse route_response(const topic_route& route, message_type type,
                                      const pb::Endpoints& endpoints);

/// One entry for each readable broker, the same for all members: the broker orders the messages.
pb::QueryAssignmentResponse assignment_response(const topic_route& route,
                                                const pb::Endpoints& endpoints);

/// An empty expression means all messages.
subscription subscription_of(const pb::Resource& topic, const pb::FilterExpression& filter);

verdict check_settings(const pb::Settings& settings);

void complete_for_producer(pb::Settings& settings, std::int32_t body_bytes_max);
void complete_for_consumer(pb::Settings& settings, const group_settings& group);

/// What an SDK says of itself in its settings.
client_software software_of(const pb::UA& agent);

} // namespace cafmq::gateway::grpc
