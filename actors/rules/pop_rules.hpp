#pragma once

#include <caf/error.hpp>

#include "messages/popping.hpp"

namespace cafmq {

/// Consumers and brokers agree on what can be popped. Error: invalid_parameter.
caf::error check_pop(const pop_messages& wanted);

} // namespace cafmq
