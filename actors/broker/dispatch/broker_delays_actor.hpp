#pragma once

#include <caf/actor_addr.hpp>
#include <functional>
#include <set>
#include <vector>

#include "actors/broker/dispatch/broker_state_actor.hpp"
#include "messages/admin/recall.hpp"
#include "messages/scheduled.hpp"

namespace cafmq::front_door {

struct delay_desk {
  std::vector<caf::actor> deliverers; ///< one for each of `make_delays`; null: it died
  std::set<std::int32_t> told;        ///< levels that they know to be in use
  std::uint64_t generation = 0;       ///< counts how often they were ended
  bool is_changing_mode = false;
  // Of `delivery_mode::moving`.
  bool is_confirming_move = false;
  bool is_move_confirmed = false;
  drain_handle mover; ///< with `drain_scope::rest_of_move`
};

std::shared_ptr<delay_desk> make_delay_desk();

/// Starts or ends the delivery of delayed messages, as the duty says now.
void tend_delays(pointer self);
void end_delays(pointer self);
/// False when the dead actor was none of those that deliver them.
bool bury_delays(pointer self, const caf::actor_addr& who);

/// `then` gets how many messages wait for their time.
void count_delayed(pointer self, get_delayed_count request,
                   std::function<void(const delayed_count&)> then);

/// Before a message is put there to wait: whoever delivers this level has to begin.
void tell_used(pointer self, std::int32_t level);

/// Delayed messages go to the topic where they wait: `batch` is for that topic then. Any other
/// batch stays as it is. Error: message_illegal.
caf::error take_if_delayed(pointer self, local_send& batch);

caf::result<message_recalled> take_recall(pointer self, const recall_message& wish);

caf::result<scheduled_page> find_scheduled(pointer self, const list_scheduled& wanted);

} // namespace cafmq::front_door
