#include "runtime/testing/scenario/judge/pop_rules.hpp"

#include <algorithm>
#include <cassert>

#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/judge/outages.hpp"
#include "runtime/testing/scenario/step_table.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// When the pop is on disk. Time does not count while a replica is frozen or its disk is full.
story_time pop_saved_by(const event& pop, const story& of, const chronicle& run) {
  constexpr auto handed_over = 1100ms; // the group's two delays before it saves
  const auto interval =
    milliseconds_in(of.brokers.front().settings, "flushConsumerOffsetInterval", 5s);
  auto saved = pop.at + handed_over + interval;
  for (const auto& stall : stalls_of(of, run))
    if (broker_name_of(of, stall.process) == pop.place.broker && stall.from <= saved
        && stall.to >= pop.at)
      saved = std::max(saved, stall.to + handed_over + interval);
  return saved;
}

/// Whether the step takes saved pops from the stores of the broker name.
bool takes_saved_pops(const step& one) {
  const bool hits_metadata = one.file == "*" || one.file.starts_with("config");
  return destroys(one.what, step_destroys::file) ? hits_metadata : loses_metadata(one.what);
}

} // namespace

pop_fate fate_of_pop(const event& pop, const std::string& group, const story& of,
                     const chronicle& run) {
  assert(pop.what == happening::begun);
  constexpr auto reset_time = 3s; // a reset waits for the group's consumers
  const auto resets = [&](const step& one) {
    return one.what == deed::replay && one.at + reset_time >= pop.at
           && std::ranges::count(one.who, group) > 0;
  };
  if (std::ranges::any_of(of.steps, resets)) return pop_fate::discarded;
  const auto is_replica = [&](const std::string& name) {
    return broker_name_of(of, name) == pop.place.broker;
  };
  const auto saved = pop_saved_by(pop, of, run);
  const bool has_slaves = members_of(of, pop.place.broker).size() > 1;
  // A replica that stops before it has the pop may be elected, and a frozen master passes none on.
  const auto interrupts = [&](const event& one) {
    const bool is_change = one.what == happening::stopped || one.what == happening::frozen;
    return one.at >= pop.at && one.at <= saved
           && (one.what == happening::killed || one.what == happening::leads
               || (is_change && has_slaves))
           && is_replica(one.who);
  };
  const auto destroys = [&](const step& one) {
    return one.at >= pop.at && takes_saved_pops(one) && std::ranges::any_of(one.who, is_replica);
  };
  const auto stops_unsaved = [&](const outage& stall) { // a stop cannot save on a full disk
    return stall.to >= pop.at && stall.from <= saved
           && broker_name_of(of, stall.process) == pop.place.broker
           && std::ranges::any_of(run.events, [&](const event& one) {
                return one.what == happening::stopped && one.who == stall.process
                       && one.at >= std::max(stall.from, pop.at) && one.at <= stall.to;
              });
  };
  return std::ranges::any_of(run.events, interrupts) || std::ranges::any_of(of.steps, destroys)
             || std::ranges::any_of(stalls_of(of, run), stops_unsaved)
           ? pop_fate::unsaved
           : pop_fate::saved;
}

} // namespace cafmq::scenario
