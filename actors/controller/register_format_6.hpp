#pragma once

#include <optional>
#include <string_view>

#include "actors/controller/reign_register.hpp"

// Reads the commands and snapshots that controllers wrote up to store format 6. nullopt: the bytes
// are something else.

namespace cafmq::format_6 {

std::optional<reign_command> read_command(std::string_view bytes);
std::optional<register_image> read_image(std::string_view bytes);

} // namespace cafmq::format_6
