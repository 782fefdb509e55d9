#pragma once

#include "messages/handles/typed_handle.hpp"
#include "messages/requests/controller_requests.hpp"

namespace cafmq {

// clang-format off
/// One of the controllers of a cluster, published at its listen port.
using controller_handle = with_requests<typed_handle<
  struct replica_directive(struct report_replica), struct reign(struct change_in_sync),
  struct reign(struct resign), struct election_description(struct describe_election),
  void(struct controller_packet)>,
  controller_requests>;

/// Hears from the controllers: whoever sends `report_replica`.
using replica_handle = typed_handle<
  void(replica_directive), void(struct hand_over), void(struct controllers_changed)>;
// clang-format on

} // namespace cafmq
