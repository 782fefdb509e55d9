#pragma once

#include <string_view>

namespace cafmq {

// Apache's broker stores these with each message. They are the same for all messages, so deliveries
// and filters add them.

inline constexpr std::string_view region_property = "MSG_REGION";
inline constexpr std::string_view default_region = "DefaultRegion";
inline constexpr std::string_view trace_property = "TRACE_ON";

} // namespace cafmq
