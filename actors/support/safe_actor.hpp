#pragma once

#include <caf/error.hpp>
#include <caf/exit_reason.hpp>
#include <caf/message.hpp>
#include <caf/result.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/sec.hpp>

#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq {

/// First line of every actor. CAF 0.17's defaults end an actor that receives an error or a message
/// it does not know, and any peer can send both; here they are logged and dropped, a request is
/// answered with an error.
void make_safe(caf::scheduled_actor* self);

} // namespace cafmq
