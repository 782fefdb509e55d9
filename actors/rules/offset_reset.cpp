#include "actors/rules/offset_reset.hpp"

#include <algorithm>
#include <string>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// Why no queue is moved.
std::string nothing_there(const topic_name& topic, const group_target& target) {
  const auto where = target.broker ? " on broker " + target.broker->value : "";
  if (target.queue)
    return "topic " + topic.value + " has no queue " + std::to_string(target.queue->value) + where;
  if (target.place == group_target::to::group)
    return "group " + target.group.value + " has no committed offset in topic " + topic.value
           + where;
  return "topic " + topic.value + " has no queues" + where;
}

} // namespace

reset_plan plan_reset(const group_target& target, const message_queue& queue,
                      const queue_bounds& bounds) {
  if (target.queue && queue.id != *target.queue) return no_offset;
  if (target.broker && queue.broker != *target.broker) return no_offset;
  switch (target.place) {
    case group_target::to::first: return bounds.min;
    case group_target::to::last: return bounds.max;
    case group_target::to::offset:
      return std::clamp(queue_offset{target.value}, bounds.min, bounds.max);
    case group_target::to::time: return search_offset{queue.topic, queue.id, target.value};
    case group_target::to::group: return fetch_offsets{target.group, {{queue.topic, queue.id}}};
  }
  return no_offset;
}

const group_name& required_group(const group_name& group, const group_target& target) {
  return target.place == group_target::to::group ? target.group : group;
}

caf::error nothing_to_reset(const topic_name& topic, const group_target& target) {
  return make_error(errc::invalid_parameter, nothing_there(topic, target));
}

} // namespace cafmq
