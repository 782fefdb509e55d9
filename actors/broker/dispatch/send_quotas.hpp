#pragma once

#include <array>
#include <caf/error.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "config/broker_config.hpp"
#include "config/quota_list.hpp"

namespace cafmq {

/// What a send counts for.
struct send_cost {
  std::string_view topic;
  std::string_view user; ///< empty: none
  std::int64_t messages = 0;
  std::int64_t bytes = 0;
};

/// The rate quotas of one broker, for the sends of all protocols.
///
/// Each limited name has a token bucket that holds one second of its rate. A send is admitted while
/// all its buckets have any tokens, and may overdraw them. So large sends are not starved by small
/// ones, and the average rate still holds.
class send_quotas {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Cheap if nothing has changed. A changed list starts with full buckets.
  void configure(const broker_config& config);

  /// Error: system_busy, as `make_quota_error` makes it.
  caf::error check(const send_cost& cost, time_point now) const;
  void charge(const send_cost& cost, time_point now);

private:
  struct quota {
    std::string broker_config::*setting = nullptr;
    std::string_view send_cost::*name = nullptr;
    std::int64_t send_cost::*amount = nullptr;
    const char* subject = "";
    const char* unit = ""; ///< with the key of the setting

    std::string text{}; ///< that `rates` was read from
    quota_list rates{};
    /// When each bucket is full again. Full ones are forgotten, which bounds their number.
    std::map<std::string, time_point, std::less<>> full_at{};
  };

  std::array<quota, 4> quotas_{{
    {&broker_config::user_message_quota, &send_cost::user, &send_cost::messages, "user",
     "messages per second on this broker (userMessageQuota)"},
    {&broker_config::user_byte_quota, &send_cost::user, &send_cost::bytes, "user",
     "bytes per second on this broker (userByteQuota)"},
    {&broker_config::topic_message_quota, &send_cost::topic, &send_cost::messages, "topic",
     "messages per second on this broker (topicMessageQuota)"},
    {&broker_config::topic_byte_quota, &send_cost::topic, &send_cost::bytes, "topic",
     "bytes per second on this broker (topicByteQuota)"},
  }};
  time_point forgotten_at_{};
};

} // namespace cafmq
