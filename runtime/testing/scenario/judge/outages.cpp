#include "runtime/testing/scenario/judge/outages.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace cafmq::scenario {

namespace {

/// `heal` names the same two ends as the fault, in either order, or nobody for all.
bool mends(const step& heal, const step& fault) {
  return heal.who.empty() || heal.who == fault.who
         || std::ranges::is_permutation(heal.who, fault.who);
}

} // namespace

std::vector<outage> outages_of(const story& of, const chronicle& run) {
  std::vector<outage> result;
  const auto& events = run.events;
  const auto step_of = [&](const event& what) -> const step* {
    const bool has_one = what.what == happening::step_done && what.step >= 0
                         && static_cast<std::size_t>(what.step) < of.steps.size();
    return has_one ? &of.steps[static_cast<std::size_t>(what.step)] : nullptr;
  };
  // Until the first event behind the fault that ends it.
  const auto end_of = [&](auto fault, const auto& ends) {
    const auto found = std::find_if(std::next(fault), events.end(), ends);
    return found == events.end() ? std::max(run.ended, fault->at) : found->at;
  };
  for (auto what = events.begin(); what != events.end(); ++what) {
    if (what->what == happening::frozen)
      result.push_back({what->who, what->at,
                        end_of(what,
                               [&](const event& later) {
                                 return later.who == what->who && later.what <= happening::thawed;
                               }),
                        true});
    const auto* fault = step_of(*what);
    if (!fault
        || (fault->what != deed::cut && fault->what != deed::lose && fault->what != deed::delay))
      continue;
    const auto to = end_of(what, [&](const event& later) {
      const auto* heal = step_of(later);
      return heal && heal->what == deed::heal && mends(*heal, *fault);
    });
    if (fault->who.empty()) result.push_back({{}, what->at, to, false, fault->by});
    for (const auto& process : fault->who)
      result.push_back({process, what->at, to, false, fault->by});
  }
  return result;
}

std::vector<outage> stalls_of(const story& of, const chronicle& run) {
  auto stalls = outages_of(of, run);
  std::erase_if(stalls, [](const outage& one) { return !one.is_freeze; });
  for (auto fill = of.steps.begin(); fill != of.steps.end(); ++fill)
    for (const auto& broker : fill->who) {
      if (fill->what != deed::fill_disk) continue;
      const auto freed = std::find_if(fill, of.steps.end(), [&](const step& one) {
        return one.what == deed::free_disk && std::ranges::count(one.who, broker) > 0;
      });
      stalls.push_back({broker, fill->at, freed == of.steps.end() ? run.ended : freed->at});
    }
  std::ranges::stable_sort(stalls, {}, &outage::from);
  return stalls;
}

bool was_away(std::string_view process, story_time for_so_long, const story& of,
              const chronicle& run) {
  auto away = outages_of(of, run);
  std::erase_if(away,
                [&](const outage& one) { return !one.process.empty() && one.process != process; });
  std::optional<story_time> ended;
  for (const auto& what : run.events) {
    if (what.who != process || what.what > happening::lost_power) continue;
    if (what.what != happening::started)
      ended = ended.value_or(what.at);
    else if (ended)
      away.push_back({process, *std::exchange(ended, std::nullopt), what.at});
  }
  if (ended) away.push_back({process, *ended, run.ended});
  std::ranges::sort(away, {}, &outage::from);
  outage longest{process, {}, {}};
  return std::ranges::any_of(away, [&](const outage& one) {
    if (one.from > longest.to) longest = one;
    longest.to = std::max(longest.to, one.to);
    return longest.to - longest.from >= for_so_long;
  });
}

} // namespace cafmq::scenario
