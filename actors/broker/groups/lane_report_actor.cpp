#include "actors/broker/groups/lane_report_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <memory>
#include <utility>

#include "actors/rules/group_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

/// `status` lives as long as `open`.
void complete_status(lane_report_handle::pointer self, lane_status& status,
                     const lag_monitor_handle& lag_monitor, const countdown& open) {
  make_request(self, lag_monitor, caf::infinite, describe_group{status.group})
    .then(
      [open, &status](const group_description& group) {
        status.members = group.summary.members;
        status.lag = group.summary.lag;
        add_counts(status.failed, group.redelivered);
        open.finish();
      },
      open);
}

lane_report_handle::behavior_type
lane_report_actor(lane_report_handle::pointer self, const std::shared_ptr<lane_report>& report,
                  const lag_monitor_handle& lag_monitor,
                  const std::shared_ptr<const published_lanes>& lanes) {
  make_safe(self);
  return {[=](const describe_lanes& request) -> caf::result<lane_report> {
    report->groups = lanes->rows(request.group, self->clock().now());
    auto promise = self->make_response_promise<lane_report>();
    const countdown open{report->groups.size(), [=](const caf::error& why) mutable {
                           why ? promise.deliver(why) : promise.deliver(*report);
                           self->quit(); // CAF's registry keeps it if the caller is remote
                         }};
    for (auto& status : report->groups)
      complete_status(self, status, lag_monitor, open);
    return promise;
  }};
}

} // namespace

lane_report_handle spawn_lane_report(caf::actor_system& system, lane_report draft,
                                     const lag_monitor_handle& lag_monitor,
                                     std::shared_ptr<const published_lanes> lanes) {
  return system.spawn(lane_report_actor, std::make_shared<lane_report>(std::move(draft)),
                      lag_monitor, std::move(lanes));
}

} // namespace cafmq
