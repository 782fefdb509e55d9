#pragma once

#include <map>
#include <optional>
#include <set>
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
  /// A message with SEND_OK is missing. That is a loss, unless `why` says that it was not owed.
  void misses(std::string_view message, std::optional<allowance> why) {
    if (why && loss_advice(*why).empty()) return;
    if (lost_.emplace(message).second && why) ++permitted_[loss_advice(*why)];
  }
  /// Counts inputs that could have broken the promise.
  void examine(std::int64_t count = 1) { inputs_ += count; }
  bool empty() const { return count_ == 0; }

  /// `kept`: a figure, for a promise that was kept.
  verdict as(std::string promise, std::string kept = {}) const {
    verdict result{std::move(promise), empty(), std::move(kept), {}, who_, allowed_, inputs_};
    result.lost.assign(lost_.begin(), lost_.end());
    if (!empty()) {
      result.detail = first_ + (count_ > 1 ? "; " + std::to_string(count_ - 1) + " more" : "");
      result.at = at_;
    } else if (!permitted_.empty()) {
      result.detail.clear();
      for (const auto& [advice, count] : permitted_)
        result.detail.append(result.detail.empty() ? "" : ". ")
          .append(std::to_string(count))
          .append(" ")
          .append(advice);
    }
    return result;
  }

private:
  int count_ = 0;
  std::int64_t inputs_ = 0;
  story_time at_{0};
  std::string who_;
  std::string first_;
  allowance_counts allowed_;
  std::set<std::string> lost_;
  std::map<std::string_view, std::int64_t> permitted_; ///< by advice
};

/// In place of a verdict for which the run has no evidence.
inline verdict unchecked(const verdict& check, std::string why) {
  return {.promise = check.promise, .detail = std::move(why), .is_checked = false};
}

} // namespace cafmq::scenario
