#pragma once

#include <vector>

#include "messages/remoting/command.hpp"

// After GO_AWAY, Java's client connects again, and repeats the request there, once. It leaves the
// old connection open.

namespace cafmq::gateway {

/// CafMQ's clients need none: they repeat their sends when the connection closes.
bool takes_go_away(const remoting::command& request);
void append_go_away(std::vector<char>& frames, const remoting::answer_slip& to);

} // namespace cafmq::gateway
