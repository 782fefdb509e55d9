#pragma once

#include "messages/controlling.hpp"
#include "messages/handles/typed_handle.hpp"

namespace cafmq {

/// A controller with `capability::elections`.
using election_handle = typed_handle<election_description(describe_election)>;

/// A controller with `capability::quorums`.
using quorum_handle = typed_handle<replica_directive(report_replica), reign(change_replica_set),
                                   replica_listing(list_replicas)>;

/// Hears from the controller leader: whoever sends `report_replica`.
using directive_listener_handle = typed_handle<void(replica_directive)>;

/// One of the controllers of a cluster, published at its listen port.
using controller_handle =
  typed_handle<member_told(report_member), reign(change_in_sync), reign(promote_member),
               reign(resign), void(controller_packet), controller_status(get_controller_status)>;

/// What controllers and brokers do for an operator who decides which replica wins.
using overruling_handle = typed_handle<reign(force_master)>;

/// What a controller does for an operator who changes the set of controllers or of brokers.
using controller_set_handle = typed_handle<controller_set(get_controller_set),
                                           controller_set(change_controllers), reign(forget_reign)>;

/// With its rows of the table of requests.
using whole_controller_handle = with_requests<controller_handle, request_receiver::controller>;

} // namespace cafmq
