#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "actors/support/log.hpp"
#include "config/node_config.hpp"

namespace cafmq {

/// Who writes a log: `role` is `broker`, `namesrv`, `controller`, or several with a `+` between
/// them, and `node` is `broker-a/0` (name and id), `controller/1`, or `namesrv/9876` (its port).
std::vector<log::fact> facts_about(const node_config& writer);

/// A line of a structured log: one JSON object without an end of line. It has `time` (UTC,
/// RFC 3339), `level`, `event` and `message`, then the facts about the writer, then those of the
/// line. Of two facts with one name the first one counts.
std::string json_log_line(const log::line& what, std::int64_t time_ms,
                          const std::vector<log::fact>& writer);

} // namespace cafmq
