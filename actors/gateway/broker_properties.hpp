#pragma once

#include <string>
#include <string_view>

#include "actors/gateway/session_facts.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::gateway {

// RocketMQ's consumers trace a message only if it has two properties that Apache's broker adds.
// Messages that come through the gateway are stored with them. Native producers derive message ids
// from the sizes of their records, so those are stored unchanged and completed on delivery.

inline constexpr std::string_view region_property = "MSG_REGION";
inline constexpr std::string_view region = "DefaultRegion";
inline constexpr std::string_view trace_property = "TRACE_ON";

/// Pre: `block` has neither of them.
void append_broker_properties(std::string& block);

/// Appends a stored record with other properties; its offset, position and id stay.
void append_with_properties(std::string& out, const record_view& record,
                            std::string_view properties, const session_facts& facts);

/// Stored records as RocketMQ's clients get them: `records` itself where none lacks the broker's
/// properties, else a copy in `buffer`. A record that has no room for them stays as it is.
std::string_view for_delivery(std::string_view records, std::string& buffer);

} // namespace cafmq::gateway
