#pragma once

#include <functional>

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/read_messages.hpp"

namespace caf {
class scheduled_actor;
}

namespace cafmq {

enum class read_end : std::uint8_t {
  complete,
  blocked, ///< it has nothing because of its policy or a barrier; repeat it after a pause
  revoked, ///< it has nothing because the policy has changed; repeat it with a new grant
};
using on_read = std::function<void(pulled_messages&, read_end)>;

/// Reads from the queue of the grant, and passes the barriers within the response. `self` is the
/// running actor. It calls `done` at once if the grant is held.
void read_with_grant(caf::scheduled_actor* self, const local_broker_handle& broker,
                     const grant_pointer& grant, local_pull pull, on_read done,
                     std::function<void(const caf::error&)> failed);

} // namespace cafmq
