#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/gateway/session_facts.hpp"
#include "messages/codec/record.hpp"
#include "messages/constant_properties.hpp"

namespace cafmq::gateway {

// Apache's broker stores its cluster, its region and TRACE_ON with each message. RocketMQ's
// consumers trace a message only if it has the last two. They are the same for all messages, so
// they are added on delivery.

/// `properties` with those of the broker's that it lacks and has room for.
std::string with_broker_properties(std::string_view properties, std::string_view cluster);

/// Appends a stored record with other properties; its offset, position and id stay.
void append_with_properties(std::string& out, const record_view& record,
                            std::string_view properties, const session_facts& facts);

/// Appends stored records as RocketMQ's clients get them, with the broker's properties. A record
/// that has no room for those stays as it is.
void append_for_delivery(std::vector<char>& out, std::string_view records,
                         std::string_view cluster);
std::string for_delivery(std::string_view records, std::string_view cluster);

} // namespace cafmq::gateway
