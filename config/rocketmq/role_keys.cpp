#include <algorithm>

#include "config/field_table.hpp"
#include "config/rocketmq/key_rules.hpp"

namespace cafmq::rocketmq {

namespace {

bool begins_with_any(std::string_view key, std::initializer_list<std::string_view> beginnings) {
  return std::ranges::any_of(beginnings, [&](auto one) { return key.starts_with(one); });
}

/// Nothing for keys that several programs have, such as listenPort.
std::optional<role> role_of_key(const std::string& key) {
  const bool is_brokers =
    find_field("broker", key) != nullptr || find_field("store", key) != nullptr;
  if (is_brokers && find_field("namesrv", key) != nullptr) return std::nullopt;
  if (begins_with_any(key, {"kvConfigPath", "productEnvName", "clusterTest", "orderMessageEnable",
                            "supportActingMaster", "enableControllerInNamesrv", "enableTopicList",
                            "enableAllTopicList", "notifyMinBrokerIdChanged", "needWaitForService",
                            "clientRequestThreadPool", "defaultThreadPool",
                            "deleteTopicWithBrokerRegistration"})
      || find_field("namesrv", key) != nullptr)
    return role::name_server;
  if (is_brokers
      || begins_with_any(key, {"broker", "storePath", "storeType", "dLeger", "enableDLeger",
                               "enableControllerMode", "enablePropertyFilter", "traceTopicEnable",
                               "haListenPort", "timer", "sendMessage", "transientStorePool"}))
    return role::broker;
  if (begins_with_any(key, {"controllerDLeger", "controllerType", "controllerPeers", "jRaft"}))
    return role::controller;
  return std::nullopt;
}

std::set<role> roles_in_name(const std::string& path) {
  const auto name = lower_case(path.substr(path.rfind('/') + 1));
  const auto has = [&](const char* word) { return name.find(word) != std::string::npos; };
  std::set<role> result;
  if (has("broker")) result.insert(role::broker);
  if (has("namesrv") || has("nameserver")) result.insert(role::name_server);
  if (has("controller")) result.insert(role::controller);
  return result;
}

std::set<role> roles_in_keys(apache_file& file) {
  std::set<role> result;
  for (const auto& key : file.keys())
    if (const auto one = role_of_key(key)) result.insert(*one);
  // A broker's file often has stray keys of the others, but these keys are its own.
  if (file.has("brokerName") || file.has("brokerClusterName") || file.has("brokerRole"))
    return {role::broker};
  if (result.contains(role::name_server) && file.flag("enableControllerInNamesrv"))
    result.erase(role::controller);
  return result;
}

} // namespace

std::optional<role> role_of(apache_file& file) {
  if (file.around.named_role) return file.around.named_role;
  const auto named = roles_in_name(file.name());
  auto roles = roles_in_keys(file);
  // A name server that runs a controller may have its name.
  const bool runs_both = roles.contains(role::name_server) && named.contains(role::controller);
  if (roles.empty())
    roles = named;
  else if (!named.empty() && !runs_both)
    std::erase_if(roles, [&](role one) { return !named.contains(one); });
  if (roles.size() == 1) return *roles.begin();
  if (named.empty() && roles.empty()) {
    if (file.text("listenPort") == "9876") return role::name_server;
    if (file.text("listenPort") == "10911") return role::broker;
  }
  file.refuse("", "does not clearly show which role it is for; add --role broker, --role namesrv "
                  "or --role controller");
  return std::nullopt;
}

} // namespace cafmq::rocketmq
