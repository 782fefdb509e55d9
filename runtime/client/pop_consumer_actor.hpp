#pragma once

#include <caf/expected.hpp>
#include <memory>
#include <vector>

#include "runtime/client/message_listener.hpp"

namespace cafmq {

class client_core;
class message_trace;

/// Pops as many messages as `listener` has room for, and acknowledges each by its outcome. Errors:
/// invalid_parameter, subscription_parse_failed.
caf::expected<pop_consumer_handle>
start_pop_consumer(client_core& core, const pop_consumer_config& config,
                   const std::vector<subscription>& subscriptions, const message_listener& listener,
                   const std::weak_ptr<message_trace>& trace);

} // namespace cafmq
