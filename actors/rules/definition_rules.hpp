#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "actors/rules/name_rules.hpp"
#include "config/replication_config.hpp"
#include "messages/names.hpp"

namespace cafmq {

struct broker_settings;

/// The value of `section.key`; nullopt if the broker does not show it.
std::optional<std::string> setting_in(const broker_settings& settings, const std::string& key);

/// Whether brokerPermission has this bit of `permission`.
inline bool is_permitted_by(const broker_settings& settings, std::int32_t wanted) {
  const auto digit = setting_in(settings, "broker.brokerPermission").value_or("");
  return digit.empty() || ((digit.front() - '0') & wanted) != 0;
}

/// Empty if the broker is not being drained.
inline std::string drain_target_in(const broker_settings& settings) {
  return setting_in(settings, "broker.drainTo").value_or("");
}

inline bool is_of_applications(const topic_name& topic, const broker_config& config) {
  return !is_system_topic(topic, config) && !is_retry_topic(topic) && !is_dead_letter_topic(topic);
}

/// Null if there is none.
inline const topic_config* topic_among(const std::vector<topic_config>& sorted,
                                       const topic_name& name) {
  const auto found = std::ranges::lower_bound(sorted, name, {}, &topic_config::topic);
  return found == sorted.end() || found->topic != name ? nullptr : &*found;
}

/// The role, controllers and quorum in the settings that a broker has reported.
replication_config replication_in(const broker_settings& settings);

} // namespace cafmq
