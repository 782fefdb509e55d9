#pragma once

#include <string>

#include "runtime/client/client_callbacks.hpp"

namespace cafmq::program {

/// Writes a sentence for people on standard error, but never the same one twice in a row. It takes
/// the place of a progress line. Any thread may call it.
void say(const std::string& sentence);

/// Lets the warnings and errors of a command's client be said.
client_callbacks spoken_log();

} // namespace cafmq::program
