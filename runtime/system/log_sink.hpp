#pragma once

#include "config/node_config.hpp"

namespace cafmq {

/// Sends log lines to standard error, or appends them to `logFile` when it is named, from
/// `logLevel` on. In a text log a line is time, severity, event id and sentence; a JSON log is
/// described in docs/events.md. Call it before the first actor runs; without it a program that
/// embeds a node gets no log lines.
/// An output that blocks does not block the node: see log_output.hpp.
/// Throws std::runtime_error when the file cannot be opened.
void start_logging(const node_config& writer);

/// Opens `logFile` again, after log rotation has renamed it. If that fails, the old file stays in
/// use. Call it from the thread that called `start_logging`.
void reopen_log();

/// Changes `logLevel`, but hides no audit event that the level at the start shows. Any thread may
/// call it.
void set_log_level(const std::string& level);

/// The `logLevel` in effect. Any thread may call it.
std::string current_log_level();

} // namespace cafmq
