#include "actors/broker/groups/progress_lookup_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/protocol/job_messages.hpp"
#include "actors/support/behavior_actor.hpp"

namespace cafmq {

progress_lookup::requests::behavior_type progress_lookup::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::groups, this, &progress_lookup::look_up));
}

caf::result<message_progress> progress_lookup::look_up(const get_message_progress& request) {
  if (broker_.settings_of(request.group) == nullptr)
    return no_group(broker_.config(), request.group);
  auto promise = broker_.promise<message_progress>();
  broker_.request(broker_.metadata_store(), load_broadcast_members{request.group})
    .then([=, this](const broadcast_members& known) { ask_group(request, known, promise); },
          [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void progress_lookup::ask_group(const get_message_progress& request, const broadcast_members& known,
                                const progress_promise& promise) {
  const auto fail = [promise](const caf::error& why) { progress_promise{promise}.deliver(why); };
  if (broker_.settings_of(request.group) == nullptr)
    return fail(no_group(broker_.config(), request.group));
  const bool has_broadcast = std::ranges::any_of(known.topics, [&](const auto& member) {
    return member.second.contains(request.message.queue.topic);
  });
  broker_.with_group(request.group, [=, this](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    const auto choose = [=, this, actor = *group](const message_progress& own) {
      if (!has_broadcast) return static_cast<void>(progress_promise{promise}.deliver(own));
      const auto by_model = [=, this](const group_summary& now) {
        if (now.members > 0 ? now.model == message_model::broadcasting : !own.has_offset)
          ask_members(request, known, now.clients, promise);
        else
          progress_promise{promise}.deliver(own);
      };
      broker_.request(actor, get_group_summary{false}).then(by_model, fail);
    };
    broker_.request(*group, request).then(choose, fail);
  });
}

/// Members report their positions only when they are asked.
void progress_lookup::ask_members(const get_message_progress& request,
                                  const broadcast_members& known,
                                  const std::vector<client_id>& running, progress_promise promise) {
  constexpr std::chrono::milliseconds report_time{250};
  const auto respond = [=, this, to = std::move(promise)] {
    progress_promise{to}.deliver(message_progress{
      .broadcast = broadcasts_.counts_of(request.group, known, running, request.message)});
  };
  if (running.empty()) return respond();
  broadcasts_.ask_members(request.group);
  broker_.remind(report_time, posted_task{respond});
}

} // namespace cafmq
