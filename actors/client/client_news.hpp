#pragma once

#include <functional>

#include "actors/support/log.hpp"
#include "messages/client_events.hpp"

namespace cafmq {

/// How the actors of a client tell their program what happens.
using event_port = std::function<void(const client_event&)>;

/// An event as a line of the log. The end of a trouble is as severe as its beginning, so that
/// whoever reads of the one reads of the other.
log::line describe(const client_event& event);

/// The port of a program that only wants the log.
void log_event(const client_event& event);

} // namespace cafmq
