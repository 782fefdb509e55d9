#pragma once

#include <utility>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Converts the times of a history, which leave out skipped time, to the time that has passed.
class calendar {
public:
  explicit calendar(const chronicle& run) {
    for (const auto& entry : run.end.audit)
      if (entry.what == audit_entry::kind::skipped) skips_.emplace_back(entry.at, entry.length);
  }

  story_time between(story_time from, story_time to) const {
    auto passed = to - from;
    for (const auto& [at, length] : skips_)
      if (from <= at && at < to) passed += length;
    return passed;
  }

private:
  std::vector<std::pair<story_time, story_time>> skips_;
};

} // namespace cafmq::scenario
