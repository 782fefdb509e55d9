#pragma once

#include <chrono>
#include <cstddef>

#include "messages/ids.hpp"

namespace cafmq {

struct broker_config;

struct producer_group_settings {
  broker_name broker;
  std::size_t members_max = 0;
  std::chrono::milliseconds member_timeout{}; ///< a member that is silent for so long is removed
  std::chrono::milliseconds scan_interval{};
  std::chrono::milliseconds heartbeat{}; ///< what members are asked for
};

producer_group_settings producer_group_settings_of(const broker_config& config);

} // namespace cafmq
