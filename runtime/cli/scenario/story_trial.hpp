#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "runtime/testing/scenario/explore/coverage.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::program {

/// So long a single story may take; most need milliseconds.
inline constexpr std::chrono::seconds story_limit{60};

/// What came of a story that was played on virtual time.
struct story_trial {
  struct broken_promise {
    std::string promise;
    std::string detail;
  };
  std::chrono::milliseconds lasted{0}; ///< with the healing and the time that was skipped
  std::int64_t faults = 0;
  std::vector<broken_promise> broken{};
  scenario::coverage covered{};
  scenario::allowance_counts allowed{};
  std::map<std::string, std::int64_t> inputs{}; ///< by check

  /// For a parent process, and back.
  std::string str() const;
  explicit story_trial(const std::string& text);
  story_trial() = default;

  bool breaks(const std::string& promise) const;
};

/// Plays it here. A story that cannot be played breaks a promise, too.
story_trial try_story(const scenario::story& what, std::uint64_t seed);

/// Plays it in a child process, so that a crash or an endless loop is a broken promise as well.
story_trial try_story_apart(const scenario::story& what, std::uint64_t seed);

/// For a child that has not come to an end.
story_trial failed_trial(const std::string& death);

/// Makes a failing story small, for as long as it breaks the same promise from the same seed, and
/// lets it say what is wrong. Returns its file.
std::string shrunk_story_file(const scenario::story& failing, std::uint64_t seed,
                              const std::string& promise);

} // namespace cafmq::program
