#pragma once

#include <string_view>

#include "messages/client_software.hpp"

namespace cafmq {

/// Both texts come from a client, so they are shortened, and reduced to printable ASCII.
client_software stated_software(std::string_view language, std::string_view version);
/// Of the C++ client of this build.
client_software own_software();

} // namespace cafmq
