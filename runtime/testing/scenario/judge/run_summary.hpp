#pragma once

#include <map>
#include <set>

#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// What the clients of a run have suffered, whether or not that is permitted.
struct run_summary {
  std::int64_t lost = 0;     ///< messages with SEND_OK that the cluster lost, or a group missed
  std::int64_t repeated = 0; ///< deliveries that no failure of a listener asked for
  /// Messages that a later one of their producer has overtaken: in their queue, or on the way from
  /// an ordered producer to an orderly consumer.
  std::int64_t reordered = 0;
  std::int64_t failed_sends = 0;
  story_time longest_pause{0};
  std::map<std::string, story_time> pauses{}; ///< the longest of each producer

  // Which figures are measured. That takes a message, and a producer or a consumer.
  bool has_sends = true;      ///< `lost`, `reordered`, the pauses, and the counts of sends
  bool has_deliveries = true; ///< `repeated`, and the counts of consumed messages
  /// A program's send can fail without any traffic, and the relay cannot tell its client's retries
  /// from its own.
  bool has_failed_sends = true;
};

run_summary summary_of(const story& of, const chronicle& run, const std::vector<verdict>& verdicts);

std::set<std::string> lost_messages(const std::vector<verdict>& verdicts);

/// Refused, or in doubt. A batch is one send.
std::int64_t failed_sends(const evidence& seen, std::int32_t sender);

/// The longest time without an acknowledgement in which the producer waited for one. While it was
/// dead or frozen, the cluster owed it nothing.
send_pause longest_pause(const evidence& seen, std::int32_t sender);

/// A step that has not taken effect, or only in part.
struct failed_step {
  story_time at;
  int line; ///< in the file; 0: unknown
  std::string text;
};
std::vector<failed_step> failed_steps(const story& of, const chronicle& run);

} // namespace cafmq::scenario
