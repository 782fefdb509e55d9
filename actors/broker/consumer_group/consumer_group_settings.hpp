#pragma once

#include <chrono>

#include "config/consumer_group_config.hpp"
#include "messages/ids.hpp"

namespace cafmq {

struct broker_config;

struct consumer_group_settings : consumer_group_config {
  broker_name broker;
  std::chrono::hours retention{}; ///< of topics without their own
  bool has_controllers = false;
};

consumer_group_settings consumer_group_settings_of(const broker_config& config);

} // namespace cafmq
