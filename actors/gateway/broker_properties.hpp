#pragma once

#include <string>
#include <string_view>

#include "actors/gateway/session_facts.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::gateway {

// Apache's broker stores its cluster, its region and TRACE_ON with each message. RocketMQ's
// consumers trace a message only if it has the last two. They are the same for all messages, so
// they are added on delivery.

inline constexpr std::string_view region_property = "MSG_REGION";
inline constexpr std::string_view region = "DefaultRegion";
inline constexpr std::string_view trace_property = "TRACE_ON";

/// `properties` with those of the broker's that it lacks and has room for.
std::string with_broker_properties(std::string_view properties, std::string_view cluster);

/// Appends a stored record with other properties; its offset, position and id stay.
void append_with_properties(std::string& out, const record_view& record,
                            std::string_view properties, const session_facts& facts);

/// Stored records as RocketMQ's clients get them: `records` itself where none lacks the broker's
/// properties, else a copy in `buffer`. A record that has no room for them stays as it is.
std::string_view for_delivery(std::string_view records, std::string_view cluster,
                              std::string& buffer);

} // namespace cafmq::gateway
