#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "runtime/testing/scenario/judge/judgement.hpp"

namespace cafmq::scenario {

/// Where a promise was broken: the earliest place in words, and how many more there are.
class finding {
public:
  /// `words` makes the sentence; it is called only when this is the earliest place so far.
  template <class Words>
  void add(story_time at, std::string_view who, const Words& words) {
    if (count_++ > 0 && at >= at_) return;
    at_ = at;
    who_ = who;
    first_ = words();
  }
  /// Whether `why` is an allowance that applies in this scenario. Then the case is counted.
  bool excuses(const story& of, std::optional<allowance> why) {
    if (!why || !applies(*why, of)) return false;
    allowed_.add(*why);
    return true;
  }
  /// Counts inputs that could have broken the promise.
  void examine(std::int64_t count = 1) { inputs_ += count; }
  bool empty() const { return count_ == 0; }

  /// `kept`: a figure, for a promise that was kept.
  verdict as(std::string promise, std::string kept = {}) const {
    if (empty()) return {std::move(promise), true, std::move(kept), {}, {}, allowed_, inputs_};
    const auto more = count_ > 1 ? "; " + std::to_string(count_ - 1) + " more" : std::string{};
    return {std::move(promise), false, first_ + more, at_, who_, allowed_, inputs_};
  }

private:
  int count_ = 0;
  std::int64_t inputs_ = 0;
  story_time at_{0};
  std::string who_;
  std::string first_;
  allowance_counts allowed_;
};

} // namespace cafmq::scenario
