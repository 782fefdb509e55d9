#pragma once

#include <chrono>

#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

/// What a replica knows at a retention check.
struct tier_check {
  std::string log_id;
  give_up_list give_up;
  std::chrono::milliseconds interval{0}; ///< between retention checks
  bool is_master = false;
  std::chrono::steady_clock::time_point time{};
};

/// A request that has no response after this time is reported.
inline constexpr std::chrono::seconds tier_response_limit{15};
std::string no_response_text(std::chrono::steady_clock::duration waited);

/// Each replica's view of its tier. It checks the location after each upload and about once a
/// minute, and repeats failed reads, so that `tier_health` is current. For one thread.
class tier_monitor {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// `on_result` runs when a check has ended.
  tier_monitor(std::shared_ptr<const store_contents> contents,
               std::shared_ptr<object_store> objects, task_poster post,
               std::function<void()> on_result);

  void advance(tier_check check);
  void set_time(time_point now) { check_.time = std::max(check_.time, now); }

  /// By the last check.
  bool is_located() const { return is_located_; }
  bool is_unused() const { return is_unused_; }
  /// Whether that was a moment ago. If not, it starts another. Pre: it is located.
  bool confirm();

private:
  void start_check();
  void finish_check(log_position uploaded_until, const caf::expected<location_verdict>& verdict);
  void review_failed_reads();
  bool is_behind() const;

  std::shared_ptr<const store_contents> contents_;
  std::shared_ptr<object_store> objects_;
  task_poster post_;
  std::function<void()> on_result_;
  tier_check check_;

  bool is_located_ = false;
  bool is_unused_ = false;
  std::optional<time_point> running_since_;
  time_point checked_at_{};
  std::set<std::string> retried_; ///< objects whose read is in flight
  std::size_t turn_ = 0;
};

} // namespace cafmq
