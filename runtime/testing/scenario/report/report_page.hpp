#pragma once

#include <string>

#include "runtime/testing/scenario/play.hpp"

namespace cafmq::scenario {

/// How a run came about, for its reports.
struct run_origin {
  std::string file;
  std::string command; ///< that repeats the run
  bool is_real = false;
  std::uint64_t seed = 0;
};

/// One HTML page that needs nothing else: a lane for each process, who was alive, sends,
/// acknowledgements, consumption and lag over time, faults and verdicts.
std::string report_page(const story& what, const played_story& run, const run_origin& origin);

/// The same for a terminal: a readable timeline, then a line for each verdict.
std::string timeline(const story& what, const played_story& run, const run_origin& origin);

/// One JSON object for scripts.
std::string run_json(const story& what, const played_story& run, const run_origin& origin);

} // namespace cafmq::scenario
