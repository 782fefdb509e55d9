#pragma once

#include <string_view>

namespace cafmq::program {

/// The text of docs/events.md, which is part of the program.
std::string_view events_page();

} // namespace cafmq::program
