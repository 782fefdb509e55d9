#pragma once

#include "actors/broker/consumer_group/consumer_group_state_actor.hpp"
#include "messages/admin/message_progress.hpp"

namespace cafmq::consumers {

/// Tells how far the group is with one message. It runs in the group's actor.
class progress_reporter {
public:
  using requests = typed_handle<message_progress(get_message_progress)>;

  explicit progress_reporter(pointer group) : group_(group) {}

  requests::behavior_type behavior() const;

private:
  message_progress progress_of(const get_message_progress& request) const;

  pointer group_;
};

/// The group as it is now.
std::shared_ptr<const published_group> publication_of(pointer self);

/// As `published_queue::first_retained`.
queue_offset first_retained_in(pointer self, const local_queue& queue);

/// What pops have finished in a queue from its stored offset on.
std::vector<finished_range> finished_pops_in(popped_state& pops, const consumer_group_parts& parts,
                                             const queue_position& stored,
                                             popped_queue::time_point now);

} // namespace cafmq::consumers
