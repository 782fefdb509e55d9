#pragma once

#include <vector>

#include "config/config_fault.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// What makes no sense in a story, from a file or from C++: names that are not there, wrong
/// settings, steps that certainly cannot be done. `path` names the key as in a file:
/// `steps[2].kill`; `where` is left empty.
std::vector<config_fault> check(const story& of);

/// The same without the order of the steps: where some steps are not known.
std::vector<config_fault> check_names(const story& of);

/// The story without the steps that certainly cannot be done, such as a thaw of what is not frozen:
/// for stories that no person has written.
story without_senseless_steps(story of);

} // namespace cafmq::scenario
