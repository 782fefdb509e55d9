#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "messages/client_consuming.hpp"
#include "messages/client_popping.hpp"
#include "messages/client_producing.hpp"
#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Tells the chronicle; the time is filled in there.
using event_sink = std::function<void(event)>;

/// What a sender has done so far; its next life goes on there.
struct sender_progress {
  std::int64_t next = 0; ///< number of its next message
  std::int64_t open = 0; ///< messages without an outcome
  bool is_done = false;  ///< it will begin nothing new
  /// Acknowledged timed messages that nobody has tried to recall, by number.
  std::map<std::int64_t, sent_message> timers{};
};

/// The program of a sending client on virtual time. It ends when it is told to stop, by an exit
/// message, or with its process.
caf::actor spawn_sender(caf::actor_system& system, const std::string& name, const sender_role& role,
                        const producer_handle& producer, std::shared_ptr<sender_progress> progress,
                        event_sink tell);

/// The program of a consuming client. `answers`: sends what it says to questions; null: nobody
/// asks.
listener_handle spawn_listener(caf::actor_system& system, const std::string& name,
                               const member_role& role, event_sink tell, producer_handle answers);

/// The program of a client that pops. `close_consumer` lets it finish what it has.
caf::actor spawn_popping_member(caf::actor_system& system, const std::string& name,
                                const member_role& role, const simple_consumer_handle& consumer,
                                event_sink tell);

/// Keeps the offsets of a broadcasting member, as a file would.
local_offset_handle spawn_offset_keeper(caf::actor_system& system,
                                        std::shared_ptr<std::vector<consumed_position>> kept);

} // namespace cafmq::scenario
