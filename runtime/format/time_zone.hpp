#pragma once

#include <string>
#include <string_view>

namespace cafmq {

/// Why `time`, a text that `parse_time` accepts, cannot be trusted: it is local time, and the
/// variable TZ names a zone that this machine lacks, which the C library takes for UTC. Else empty.
std::string time_zone_problem(std::string_view time);

} // namespace cafmq
