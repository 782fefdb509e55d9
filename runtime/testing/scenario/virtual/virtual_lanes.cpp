#include "messages/type_ids.hpp"
#include "runtime/testing/scenario/judge/lane_checks.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/virtual_performance.hpp"

namespace cafmq::scenario {

caf::error virtual_performance::create_lanes() {
  for (const auto& [lane, parent] : lane_parents(story_))
    for (const auto& broker : broker_names(story_)) {
      const auto master = master_of(broker);
      if (master.empty()) continue;
      const configure_group change{.group = {lane},
                                   .attributes = {{lane_parent_attribute, parent}}};
      const auto done = cluster_.system.await<group_updated>(cluster_.broker(master), change,
                                                             std::chrono::seconds{5});
      if (!done && unless_in_effect(done.error())) return done.error();
    }
  return {};
}

/// A broker without a master learns the change from the others.
caf::error virtual_performance::change_lanes(const step& what) {
  const auto parents = lane_parents(story_);
  const bool closes = what.what == deed::close_lane;
  for (const auto& lane : what.who) {
    if (!parents.contains(lane))
      return make_error(errc::invalid_parameter,
                        "group " + lane + " is not a lane; give its clients the key laneOf");
    configure_group change{.group = {lane},
                           .attributes = {{lane_parent_attribute, parents.at(lane)},
                                          {lane_closed_attribute, closes ? "true" : ""}}};
    if (!closes) change.attributes[lane_percent_attribute] = std::to_string(what.amount);
    for (const auto& broker : broker_names(story_))
      if (const auto master = master_of(broker); !master.empty())
        cluster_.system.request_then(cluster_.broker(master), change, [] {});
  }
  tell({{}, happening::step_done, what.who.front(), {}, {}, to_text(what)});
  return {};
}

} // namespace cafmq::scenario
