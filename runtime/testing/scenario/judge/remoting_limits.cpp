#include "runtime/testing/scenario/judge/remoting_limits.hpp"

#include <algorithm>
#include <cstddef>

namespace cafmq::scenario {

namespace {

bool belongs_to(const evidence& seen, std::size_t process, const audience& group) {
  return process < seen.audience_of.size()
         && seen.audience_of[process] == &group - seen.audiences.data();
}

bool has_remoting_consumer(const evidence& seen, const audience& group) {
  for (std::size_t i = 0; i < seen.of.clients.size(); ++i)
    if (belongs_to(seen, i, group)
        && (uses_remoting(seen.of.clients[i])
            || (seen.of.clients[i].sdk == "remoting" && group.pops.count() == 0)))
      return true;
  return false;
}

bool interrupts_sends(const evidence& seen, const seen_event& event) {
  return (event.what == happening::killed || event.what == happening::stopped
          || event.what == happening::lost_power || event.what == happening::leads)
         && !broker_served_by(seen.of, seen.processes[event.process]).empty();
}

} // namespace

int interruptions(const evidence& seen, const message_fate& message) {
  // The exit of a real process is recorded slightly before or after it happens.
  constexpr std::chrono::milliseconds tolerance{100};
  const auto end = seen.send_ended(message);
  return static_cast<int>(std::ranges::count_if(seen.events, [&](const seen_event& event) {
    return event.at >= message.sent_at - tolerance && event.at <= end + tolerance
           && interrupts_sends(seen, event);
  }));
}

bool rebalance_may_repeat(const evidence& seen, const audience& group, story_time from,
                          story_time to) {
  const auto moves_queues = [&](const seen_event& one) {
    return one.at >= from && one.at <= to
           && (one.what <= happening::thawed || one.what == happening::took_queue)
           && belongs_to(seen, static_cast<std::size_t>(one.process), group);
  };
  return !group.is_in_order && has_remoting_consumer(seen, group)
         && std::ranges::count(seen.audience_of, &group - seen.audiences.data()) > 1
         && (from.count() <= 0 || std::ranges::any_of(seen.events, moves_queues));
}

} // namespace cafmq::scenario
