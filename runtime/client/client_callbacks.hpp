#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "actors/support/log.hpp"
#include "messages/client_events.hpp"

namespace cafmq {

/// A line of a client's log.
struct log_line {
  log::level level = log::level::info;
  std::string event; ///< a stable id, such as "broker-lost"; docs/events.md explains each
  std::string text;  ///< a sentence
  std::chrono::system_clock::time_point time;
  std::vector<log::fact> facts{}; ///< what the sentence names, for a structured log
};

/// How a program hears from a client, and from the producers and consumers of that client.
///
/// The functions run one after the other in a thread that the client has for them, in the order in
/// which things happened. They may call the client, its producers and its consumers, and they may
/// take their time. When one is 10,000 calls behind, later calls are dropped, and a line says how
/// many. An exception in one is written to standard error.
///
/// The last owner of the client (the `client` itself, a producer, a consumer or an admin) waits
/// until all calls are made. After that there are none. So a function must not own one of these, or
/// the client would never end.
struct client_callbacks {
  /// Gets every line, from `log::level::debug` on. Empty: lines from `log::level::warn` on go to
  /// standard error.
  std::function<void(const log_line&)> log{};
  /// Gets every event. Each one is also a line of the log, which comes first.
  std::function<void(const client_event&)> event{};
};

} // namespace cafmq
