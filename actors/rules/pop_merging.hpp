#pragma once

#include <vector>

#include "messages/group_progress.hpp"

namespace cafmq {

/// Adds what a group has popped in one queue at another replica. `is_newer`: its consumers were
/// there last.
void merge_pops(std::vector<pop_progress>& mine, pop_progress theirs, bool is_newer);

} // namespace cafmq
