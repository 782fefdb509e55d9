#pragma once

#include <caf/expected.hpp>
#include <caf/scheduled_actor.hpp>
#include <functional>
#include <string_view>

#include "actors/client/remoting/remote_calls.hpp"

namespace cafmq::remote {

/// Takes the body of the response to a native request.
using native_reader = std::function<void(const caf::expected<std::string_view>&)>;
using native_sender = std::function<void(call, const native_reader&)>;

/// For an actor that stands in for a server. The requests that it has no handler for go to `send`,
/// if the table lets users send them. All others fail with not_supported.
void forward_native_requests(caf::scheduled_actor* self, native_sender send);

/// Gives `then` the body of a response, or its error.
remote_calls::reader body_reader(native_reader then);

} // namespace cafmq::remote
