#pragma once

#include <string>

#include "messages/received_message.hpp"

namespace cafmq {

/// A whole message for people: a line for each thing that is known of it, then its body.
std::string message_text(const received_message& message);

} // namespace cafmq
