#pragma once

#include <caf/typed_behavior.hpp>

#include "actors/broker/groups/broadcast_tracker_actor.hpp"
#include "actors/broker/groups/group_ports.hpp"
#include "messages/admin/message_progress.hpp"

namespace cafmq {

/// Finds out how far a group is with one message: from its members if it broadcasts, and else from
/// its actor. It runs in the broker's actor.
class progress_lookup {
public:
  using requests = typed_handle<message_progress(get_message_progress)>;

  progress_lookup(const broker_context& broker, broadcast_tracker& broadcasts)
      : broker_(broker), broadcasts_(broadcasts) {}
  progress_lookup(const progress_lookup&) = delete;
  progress_lookup& operator=(const progress_lookup&) = delete;

  requests::behavior_type behavior();

private:
  using progress_promise = caf::typed_response_promise<message_progress>;

  caf::result<message_progress> look_up(const get_message_progress& request);
  void ask_group(const get_message_progress& request, const broadcast_members& known,
                 const progress_promise& promise);
  void ask_members(const get_message_progress& request, const broadcast_members& known,
                   const std::vector<client_id>& running, progress_promise promise);

  const broker_context& broker_;
  broadcast_tracker& broadcasts_;
};

} // namespace cafmq
