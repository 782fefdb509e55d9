#pragma once

#include <caf/error.hpp>

#include "messages/topic.hpp"

namespace cafmq::gateway {

/// Refuses a topic attribute that the broker would store without obeying it. Removing one is always
/// allowed. Error: invalid_parameter.
caf::error check_attributes(const attribute_changes& changes);

} // namespace cafmq::gateway
