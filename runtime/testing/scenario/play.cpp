#include "runtime/testing/scenario/play.hpp"

#include <algorithm>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

bool played_story::kept_all() const {
  return std::all_of(verdicts.begin(), verdicts.end(), [](const auto& one) { return one.is_kept; });
}

caf::expected<played_story> play(const story& what, stage& on, const play_options& options) {
  if (const auto faults = check(what); !faults.empty())
    return make_error(errc::invalid_parameter, to_lines(faults));
  played_story result;
  auto& run = result.run;
  if (auto problem = on.open(what)) return problem;
  const auto end =
    options.stop_at ? std::min<story_time>(*options.stop_at, what.lasts) : story_time{what.lasts};
  for (const auto& next : what.steps) {
    if (next.at > end) break;
    if (!next.point) on.pass_until(next.at); // steps for a point wait for it from the beginning
    if (auto problem = on.act(next)) return problem;
  }
  on.pass_until(end);
  run.ended = on.now();
  if (options.stop_at) {
    result.description = on.describe();
  } else {
    if (auto problem = on.heal()) return problem;
    run.end = on.settle(options.heals_within);
  }
  run.healed = on.now();
  run.events = on.take_events();
  run.trace = on.trace();
  if (!options.stop_at) result.verdicts = judge(what, run);
  return result;
}

} // namespace cafmq::scenario
