#pragma once

#include <chrono>
#include <deque>
#include <optional>

#include "messages/ids.hpp"

namespace cafmq {

/// The part of the log in which a master may still look for a delivered timer or a committed
/// transaction, so that it does not store that twice. It does not expire, and stays on the local
/// disk because the search reads no tier.
class repeat_window {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Within this time the log records a delivery as done.
  static constexpr std::chrono::seconds recorded_within{2};
  /// By then the master has looked up which of them were committed.
  static constexpr std::chrono::hours inherited_max{1};

  void note_delivery(log_position at, time_point now) {
    if (starts_.empty() || now - starts_.back().time >= recorded_within / 2)
      starts_.push_back({now, at});
    if (starts_.size() > starts_max) starts_.pop_front();
  }
  /// `may_repeat`: the log has timers or transactions, which the former master may have delivered.
  void take_over(time_point now, bool may_repeat) {
    starts_.clear();
    taken_over_ = may_repeat ? std::optional{now} : std::nullopt;
  }

  /// Where it begins. `has_inherited`: transactions of the former master are still open.
  log_position begin(time_point now, bool has_inherited) const {
    if (taken_over_ && now - *taken_over_ < (has_inherited ? inherited_max : recorded_within))
      return {0};
    for (const auto& one : starts_)
      if (now - one.time < recorded_within + recorded_within / 2) return one.position;
    return {INT64_MAX};
  }

private:
  static constexpr std::size_t starts_max = 4;

  /// The first delivery of a second.
  struct start {
    time_point time;
    log_position position;
  };
  std::deque<start> starts_;
  std::optional<time_point> taken_over_;
};

} // namespace cafmq
