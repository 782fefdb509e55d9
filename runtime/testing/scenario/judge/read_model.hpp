#pragma once

#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Compares the first delivery of each message with a small model of the read policy, which knows
/// only the scenario and what the operator was told: who may get a message, when, and before which
/// others. With `subscribes_to`, the checks of loss and order complete it. It has verdicts only
/// for the features that the scenario uses.
std::vector<verdict> model_verdicts(const story& of, const chronicle& run);

} // namespace cafmq::scenario
