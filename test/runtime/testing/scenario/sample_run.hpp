#pragma once

#include "runtime/testing/scenario/play.hpp"

namespace cafmq::test {

/// Ten seconds of two brokers, a shop and two groups, as a stage would tell them: a broker is
/// killed and comes back, a member freezes, a link is cut.
struct sample_run {
  sample_run();

  scenario::story story;
  scenario::played_story played;
};

} // namespace cafmq::test
