#pragma once

#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// Adds steps to a quiet story: a few kinds of faults and changes, which the dice choose, and often
/// two that meet. `quick` is how much shorter than RocketMQ's the story's timeouts are. Ends no
/// later than `to.lasts`.
void add_trouble(story& to, dice& random, int quick);

} // namespace cafmq::scenario
