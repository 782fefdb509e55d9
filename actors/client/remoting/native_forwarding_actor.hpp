#pragma once

#include <caf/expected.hpp>
#include <caf/scheduled_actor.hpp>
#include <functional>
#include <string_view>

#include "actors/client/remoting/remote_calls.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/route_changes.hpp"
#include "messages/admin/topic_overview.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/name_server.hpp"

namespace cafmq::remote {

/// What a stand-in for a name server translates to RocketMQ's requests.
using translated_name_server =
  typed_handle<broker_registered(register_broker), void(unregister_broker),
               topic_route(get_topic_route), void(subscribe_routes),
               topic_overview(describe_topics), cluster_info(get_cluster_info)>;

/// Takes the body of the response to a native request.
using native_reader = std::function<void(const caf::expected<std::string_view>&)>;
using native_sender = std::function<void(call, const native_reader&)>;

/// For an actor that stands in for a server. The requests that it has no handler for go to `send`,
/// if the table lets users send them. All others fail with not_supported.
void forward_native_requests(caf::scheduled_actor* self, native_sender send);

/// Gives `then` the body of a response, or its error.
remote_calls::reader body_reader(native_reader then);

} // namespace cafmq::remote
