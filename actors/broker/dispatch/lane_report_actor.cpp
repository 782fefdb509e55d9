#include "actors/broker/dispatch/lane_report_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <memory>
#include <utility>

#include "actors/rules/group_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/type_ids.hpp"

namespace cafmq {

namespace {

/// `status` lives as long as `open`.
void complete_status(lane_report_handle::pointer self, lane_status& status,
                     const group_describer_handle& lag_monitor, const group_reader_handle& reader,
                     const countdown& open) {
  make_request(self, lag_monitor, caf::infinite, describe_group{status.group})
    .then(
      [open, &status](const group_description& group) {
        status.members = group.summary.members;
        status.lag = group.summary.lag;
        add_counts(status.failed, group.redelivered);
        open.finish();
      },
      open);
  make_request(self, reader, caf::infinite, get_received_counts{})
    .then(
      [open, &status](const received_counts& received) {
        status.delivered = received.messages;
        open.finish();
      },
      open);
}

lane_report_handle::behavior_type
lane_report_actor(lane_report_handle::pointer self, const std::shared_ptr<lane_report>& report,
                  const group_describer_handle& lag_monitor,
                  const std::vector<group_reader_handle>& readers) {
  make_safe(self);
  return {[=](const describe_lanes&) -> caf::result<lane_report> {
    auto promise = self->make_response_promise<lane_report>();
    const countdown open{2 * readers.size(), [=](const caf::error& why) mutable {
                           why ? promise.deliver(why) : promise.deliver(*report);
                         }};
    for (std::size_t i = 0; i < readers.size(); ++i)
      complete_status(self, report->groups[i], lag_monitor, readers[i], open);
    return promise;
  }};
}

} // namespace

lane_report_handle spawn_lane_report(caf::actor_system& system, lane_report draft,
                                     const group_describer_handle& lag_monitor,
                                     std::vector<group_reader_handle> readers) {
  return system.spawn(lane_report_actor, std::make_shared<lane_report>(std::move(draft)),
                      lag_monitor, std::move(readers));
}

} // namespace cafmq
