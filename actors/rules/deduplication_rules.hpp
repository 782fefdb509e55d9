#pragma once

#include <caf/error.hpp>

#include "messages/topic.hpp"

namespace cafmq {

/// Error: invalid_parameter, if the topic cannot have its deduplication window.
caf::error check_deduplication(const topic_config& topic);

} // namespace cafmq
