#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

namespace cafmq {

/// Lists and objects inside each other. RocketMQ's own bodies and files have fewer than ten.
inline constexpr int json_levels_max = 64;

/// Reads JSON that comes from outside. The result `is_discarded` when the text is not JSON, or has
/// too many levels: the library copies and prints values by recursion, which would overflow the
/// stack.
nlohmann::json parse_shallow_json(std::string_view text);

} // namespace cafmq
