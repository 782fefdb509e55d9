#pragma once

#include <set>
#include <vector>

#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Judges what a story expects of a group: a verdict for each thing that it names. No fault excuses
/// anything here.
std::vector<verdict> judge_group(const evidence& seen, const group_expectation& expected);
/// `lost`: the messages that the ledger has found lost.
std::vector<verdict> judge_sender(const evidence& seen, const sender_expectation& expected,
                                  const std::set<std::string>& lost = {});

} // namespace cafmq::scenario
