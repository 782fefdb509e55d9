#include "runtime/testing/scenario/judge/remoting_limits.hpp"

#include <algorithm>
#include <cstddef>

#include "runtime/testing/scenario/step_table.hpp"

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

bool may_reuse_offsets(const evidence& seen) {
  const auto& of = seen.of;
  const auto sets_file_back = [](const step& one) {
    return destroys(one.what, step_destroys::file);
  };
  const auto hides_former_master = [&](const step& one) {
    return (one.who.empty() && disturbs(one.what, step_disturbs::link))
           || std::ranges::any_of(one.who, [&](const std::string& node) {
                return std::ranges::count(of.name_servers, node) > 0
                       || (one.what == deed::stop && !broker_name_of(of, node).empty());
              });
  };
  return std::ranges::any_of(of.steps, sets_file_back)
         || (has_step(of, {deed::wipe_disk})
             && (of.controllers > 0 || is_long_running(of)
                 || std::ranges::any_of(of.steps, hides_former_master)));
}

bool is_at_reused_offset(const evidence& seen, const audience& group, std::int32_t message) {
  const auto& own = seen.messages[static_cast<std::size_t>(message)];
  const auto is_at = [&](const seen_event& event) {
    const bool went_with_queue =
      own.copies == 0 && own.queue == event.queue && own.offset == event.offset;
    return went_with_queue || seen.queue(event.queue).last_at(event.offset) == message;
  };
  return has_remoting_consumer(seen, group) && may_reuse_offsets(seen)
         && std::ranges::any_of(seen.events, [&](const seen_event& event) {
              return event.what == happening::begun && event.queue != unknown
                     && event.message != message && is_at(event)
                     && belongs_to(seen, static_cast<std::size_t>(event.process), group);
            });
}

} // namespace cafmq::scenario
