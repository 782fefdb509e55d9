#pragma once

#include <caf/error.hpp>

#include "messages/admin/topic_changes.hpp"
#include "messages/topic.hpp"

namespace cafmq::gateway {

/// Refuses a topic attribute that the broker would store without obeying it. Removing one is always
/// allowed. Error: invalid_parameter.
caf::error check_attributes(const attribute_changes& changes);

/// Removes the attributes that only brokers write from a client's request. They are not refused,
/// because tools send back the configuration that they have read.
void drop_broker_attributes(update_topic& request);

} // namespace cafmq::gateway
