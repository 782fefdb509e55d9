#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace cafmq {

/// Delayed messages wait here, in a queue for each level. Only brokers write to it.
inline constexpr std::string_view schedule_topic = "SCHEDULE_TOPIC_XXXX";

/// Messages with a delivery time of their own wait here (RocketMQ: TimerMessageStore.java).
inline constexpr std::string_view timer_topic = "rmq_sys_wheel_timer";
/// A broker writes here how far it has delivered them: behind the messages that it speaks of, so
/// that whatever cuts or copies the log does the same to both.
inline constexpr std::string_view timer_marks_topic = "rmq_sys_timer_marks";

/// How far a broker has delivered delayed messages is kept like the offsets of this group, which
/// has no members: so it survives whatever the offsets of other groups survive.
inline constexpr std::string_view schedule_group = "CID_RMQ_SYS_SCHEDULE";

/// A broker that begins to lead does not know for certain what the former one has delivered last.
/// It looks for messages first that were due before, or are until this long after: clocks differ.
inline constexpr std::int64_t looked_back_for = 60'000;
/// How many messages of a level it looks at again. What was copied may lack deliveries that the
/// copied progress counts.
inline constexpr std::int64_t looked_back_at = 1'000;

/// How long messages can be delayed (RocketMQ: messageDelayLevel).
class delay_levels {
public:
  /// Times with a unit, separated by spaces. Level 1 is the first.
  static constexpr std::string_view usual =
    "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h";
  static constexpr std::size_t count_max = 100;

  delay_levels() : delay_levels(parse(usual).value()) {}
  /// nullopt: the text is no such list.
  static std::optional<delay_levels> parse(std::string_view text);

  std::int32_t count() const { return static_cast<std::int32_t>(delays_.size()); }
  /// Levels above the last count as the last. Pre: `level` > 0.
  std::int32_t capped(std::int64_t level) const;
  std::chrono::milliseconds delay(std::int64_t level) const;

private:
  explicit delay_levels(std::vector<std::chrono::milliseconds> delays)
      : delays_(std::move(delays)) {}

  std::vector<std::chrono::milliseconds> delays_; ///< at least one
};

} // namespace cafmq
