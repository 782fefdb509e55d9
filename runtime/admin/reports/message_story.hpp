#pragma once

#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/admin.hpp"

namespace cafmq {

/// A line of the message's life.
struct moment {
  wall_time_ms at = 0;
  std::string who;
  std::string what;
  std::optional<repeated_send> repeat{}; ///< if it tells of one
};

/// From its making on, by time.
std::vector<moment> moments_of(const message_life& life);

/// For programs: WAITS, CONSUMED, COMES_AGAIN, GIVEN_UP, FILTERED, OTHER_LANE, PASSED.
const char* name_of(message_state state);
/// For people: "has not consumed it yet".
std::string text_of(const message_mark& mark);

} // namespace cafmq
