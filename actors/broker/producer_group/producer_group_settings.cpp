#include "actors/broker/producer_group/producer_group_settings.hpp"

#include "actors/rules/heartbeat.hpp"
#include "config/broker_config.hpp"

namespace cafmq {

producer_group_settings producer_group_settings_of(const broker_config& config) {
  return {{config.broker_name},
          static_cast<std::size_t>(config.group_members_max),
          config.channel_expired_timeout,
          config.scan_not_active_channel_interval,
          heartbeat_of(config)};
}

} // namespace cafmq
