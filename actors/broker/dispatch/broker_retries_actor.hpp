#pragma once

#include "actors/broker/dispatch/broker_state_actor.hpp"

namespace cafmq::front_door {

/// A group could not do with this message: it gets it again later, or finds it among its dead
/// letters.
caf::result<send_receipt> take_return(pointer self, local_return& returned);

} // namespace cafmq::front_door
