#pragma once

#include "messages/remoting/command.hpp"

namespace cafmq::remoting {

/// Like `command_reader::read`, but it skips the fields of a JSON header, which take most of the
/// time. The views are valid until this thread's next call.
caf::expected<command> peek_command(std::span<const char> frames);

} // namespace cafmq::remoting
