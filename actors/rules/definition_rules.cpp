#include "actors/rules/definition_rules.hpp"

#include <charconv>

#include "messages/admin/settings.hpp"

namespace cafmq {

std::optional<std::string> setting_in(const broker_settings& settings, const std::string& key) {
  const auto start = key + "=";
  for (const auto& line : settings.lines)
    if (line.starts_with(start)) return line.substr(start.size());
  return std::nullopt;
}

replication_config replication_in(const broker_settings& settings) {
  const auto value = [&](const char* key) { return setting_in(settings, key).value_or(""); };
  replication_config result;
  result.broker_name = value("broker.brokerName");
  if (const auto controllers = value("broker.controllerAddr"); !controllers.empty())
    result.controller_addr = {controllers};
  result.broker_role = value("broker.brokerRole") == "SYNC_MASTER" ? broker_role_type::sync_master
                                                                   : broker_role_type::async_master;
  const auto replicas_min = value("broker.minInSyncReplicas");
  std::from_chars(replicas_min.data(), replicas_min.data() + replicas_min.size(),
                  result.min_in_sync_replicas);
  return result;
}

} // namespace cafmq
