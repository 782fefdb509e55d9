#pragma once

#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// Gives slaves to some brokers of a story, and controllers to some stories. `quick` is how much
/// shorter than RocketMQ's the story's timeouts are.
void add_copies(story& to, dice& random, int quick);

/// The same for a strict scenario.
void add_strict_copies(story& to, dice& random, int quick);

/// Adds steps that only matter to slaves and controllers. Pre: some broker has a slave.
void add_copy_trouble(story& to, dice& random);

} // namespace cafmq::scenario
