#pragma once

#include <vector>

#include "runtime/testing/scenario/judge/judgement.hpp"

// Sends that repeat a deduplication key (decision 0050).

namespace cafmq::scenario {

struct resolved_repeats {
  /// For the other checks. The receipt of a repeat counts for its first copy, so they require that
  /// to be as safe as a send.
  chronicle run;
  std::vector<verdict> verdicts;
};

/// Whether an outbox sends to a topic that deduplicates.
bool has_repeats(const story& of);

/// Finds the first copy of each send that was acknowledged and not stored. A send without one stays
/// in the history as it is, and so counts as lost.
resolved_repeats resolve_repeats(const story& of, const chronicle& run);

} // namespace cafmq::scenario
