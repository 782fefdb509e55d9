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

/// For programs, in capitals.
const char* name_of(send_state state);
const char* name_of(message_state state);
/// For people: "is scheduled for orders at ...".
std::string state_text(const message_life& life);
/// For people: "has not consumed it yet".
std::string text_of(const message_mark& mark);

/// One JSON object each.
std::string state_json(const message_life& life);
std::string json_of(const message_mark& mark);

} // namespace cafmq
