#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/client_config.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// A client of a story as a process of its own.
struct client_assignment {
  client_role role;
  client_config connection;      ///< addresses, user and certificates
  std::int64_t first_number = 0; ///< of a sender's messages
  std::string folder;            ///< where a broadcasting member keeps its offsets
};

/// What such a process is told on its standard input, a word on a line; and what it says on its
/// standard output beside its events.
namespace client_words {
inline constexpr const char* ready = "ready"; ///< it knows its topic, and waits for `begin`
inline constexpr const char* begin = "begin";
inline constexpr const char* finish = "finish"; ///< a sender sends nothing new, and ends
} // namespace client_words

/// Plays the client in this process, which has nothing else to do, until it is told to end: by
/// SIGTERM, by `finish`, or by the end of its input. What happens is on standard output at once, as
/// `event_line` writes it: before the process goes on, so that nothing is lost when it is killed.
/// `at` is the monotonic clock. Throws std::invalid_argument for wrong settings.
void play_client(const client_assignment& what);

} // namespace cafmq::scenario
