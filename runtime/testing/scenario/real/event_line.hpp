#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// The clock of all events of real processes.
inline story_time monotonic_now() {
  return std::chrono::duration_cast<story_time>(
    std::chrono::steady_clock::now().time_since_epoch());
}

/// The end of a step, now. `problem`: why it has not taken effect; empty: it has.
event step_done(const step& what, int index, const std::string& problem = {});

/// An event as a client's process writes it, with its line end. Tabs and line ends in texts become
/// blanks. `who` is left out: each process has a file of its own.
std::string event_line(const event& what);
/// The same event; nullopt: the line says something else.
std::optional<event> parse_event_line(std::string_view line);

/// A line of a node's log in JSON format.
struct node_log_line {
  std::int64_t at = 0; ///< ms since 1970
  std::string text;    ///< event id and sentence, for warnings and errors with the level before
  std::string event_id;
  std::string replica_role; ///< of `duty-changed`
};
/// nullopt: below info, or no line of a log.
std::optional<node_log_line> parse_log_line(std::string_view line);

} // namespace cafmq::scenario
