#pragma once

#include <string>
#include <vector>

#include "runtime/testing/scenario/play.hpp"

namespace cafmq::scenario {

/// How a run came about, for its reports.
struct run_origin {
  std::string file;
  std::string command; ///< that repeats the run
  bool is_real = false;
  std::uint64_t seed = 0;
  /// If it stands for a range of seeds: why, in a sentence, and `seed_json` of each that was run.
  std::string range{};
  std::vector<std::string> seeds{};
};

/// One HTML page that needs nothing else: a lane for each process, who was alive, sends,
/// acknowledgements, consumption and lag over time, faults and verdicts.
std::string report_page(const story& what, const played_story& run, const run_origin& origin);

/// The same for a terminal: a readable timeline, then a line for each verdict.
std::string timeline(const story& what, const played_story& run, const run_origin& origin);

/// One JSON object for scripts.
std::string run_json(const story& what, const played_story& run, const run_origin& origin);

/// The same in short, for one seed of a range.
std::string seed_json(const story& what, const played_story& run, std::uint64_t seed);

/// A JUnit `testsuite` element, with a test case for each check.
std::string junit_suite(const story& what, const played_story& run, const run_origin& origin);
/// The same for a run that has come to no verdict.
std::string junit_error(const std::string& problem, const run_origin& origin);
std::string junit_document(const std::string& suites);

} // namespace cafmq::scenario
