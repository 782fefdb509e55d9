#include "runtime/testing/scenario/judge/timeout_rules.hpp"

#include <algorithm>

#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/step_table.hpp"

namespace cafmq::scenario {

using namespace std::chrono_literals;

bool may_stay_undecided(const story& of, const disturbances& faults, std::string_view producer,
                        story_time sent, story_time acknowledged) {
  story_time first_check{0};
  for (const auto& broker : of.brokers) {
    const auto settings = settings_of(of, broker);
    first_check = std::max<story_time>(
      first_check, milliseconds_in(settings, "transactionTimeOut", 6s)
                     + milliseconds_in(settings, "transactionCheckInterval", 30s));
  }
  const auto loses_decision = [&](const step& one) {
    return one.at >= sent && (loses_metadata(one.what) || one.what == deed::damage_disk);
  };
  return faults.interrupt({producer}, sent, acknowledged + first_check)
         || (!of.is_strict && std::ranges::any_of(of.steps, loses_decision));
}

bool may_time_out(const story& of, const disturbances& faults, std::string_view group,
                  story_time sent) {
  bool pops = std::ranges::any_of(of.steps, [&](const step& one) {
    return one.what == deed::switch_mode && one.by > 0s && std::ranges::count(one.who, group) > 0;
  });
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        member != nullptr && member->group == group) {
      if (outlasts_invisible_time(*member)) return true;
      pops |= member->pops > 0s || uses_grpc(client);
    }
  return pops && faults.interrupt(consumers_of(of, group), sent, story_time::max());
}

} // namespace cafmq::scenario
