#include "runtime/cli/deployment/production_review.hpp"

#include <map>
#include <set>

#include "actors/rules/definition_rules.hpp"
#include "config/config_check.hpp"
#include "messages/codec/delayed_records.hpp"

namespace cafmq::program {

namespace {

constexpr auto note = symptom::weight::note;

void review_broker(const broker_config& broker, std::vector<symptom>& found) {
  if (is_loopback(broker.bind_address)) return;
  const auto who = "broker " + broker.broker_name;
  if (broker.controller_addr.empty())
    found.push_back({note, who + " has no controllers, so a failed master is not replaced",
                     "cafmq cluster init writes the recommended cluster: docs/installing.md"});
  else if (broker.broker_role != broker_role_type::sync_master || broker.min_in_sync_replicas < 2)
    found.push_back({note, who + " can acknowledge a message that only one machine has",
                     "Run three replicas with brokerRole=SYNC_MASTER and minInSyncReplicas=2."});
  if (broker.auto_create_topic_enable)
    found.push_back({note, who + " creates the topic of each send, also a misspelt one",
                     "cafmq config set autoCreateTopicEnable=false"});
  if (broker.store.clean_file_forcibly_enable)
    found.push_back({note, who + " deletes unexpired messages when its disk is nearly full",
                     "cafmq config set cleanFileForciblyEnable=false"});
}

/// The lines as a whole are no valid configuration: they lack the node's section and the secrets.
broker_config reviewed_part_of(const broker_settings& running) {
  const auto value = [&](const char* key) { return setting_in(running, key).value_or(""); };
  broker_config broker;
  broker.broker_name = value("broker.brokerName");
  broker.bind_address = value("broker.bindAddress");
  if (const auto controllers = value("broker.controllerAddr"); !controllers.empty())
    broker.controller_addr = {controllers};
  if (value("broker.brokerRole") == "SYNC_MASTER")
    broker.broker_role = broker_role_type::sync_master;
  broker.min_in_sync_replicas =
    static_cast<std::int32_t>(positive_number(value("broker.minInSyncReplicas")));
  broker.auto_create_topic_enable = value("broker.autoCreateTopicEnable") == "true";
  broker.store.clean_file_forcibly_enable = value("store.cleanFileForciblyEnable") == "true";
  return broker;
}

/// Who has each value of a setting.
using setting_holders = std::map<std::string, std::set<std::string>>;

std::string holders_text(const setting_holders& values) {
  std::string text;
  for (const auto& [value, holders] : values) {
    text.append(text.empty() ? "" : "; ").append(value);
    for (const auto& one : holders)
      text.append(one == *holders.begin() ? " at " : ", ").append(one);
  }
  return text;
}

/// Broker names may differ on purpose. Between electable replicas, a failover changes the value.
void compare_setting(const cluster_report& cluster, const std::string& key,
                     std::vector<symptom>& found) {
  std::map<std::string, setting_holders> by_broker, by_cluster;
  std::set<std::string> with_elections;
  for (const auto& one : cluster.brokers) {
    const auto& running = cluster.settings_of(one.broker);
    const auto value = setting_in(running, key);
    if (!value
        || (key.starts_with("broker.") && setting_in(running, "broker.brokerRole") == "SLAVE"))
      continue;
    const auto& name = one.broker.name.value;
    by_broker[name][*value].insert(one.broker.address);
    if (is_master(one)) by_cluster[one.broker.cluster.value][*value].insert(name);
    if (one.status && !one.status->controllers.empty()) with_elections.insert(name);
  }
  const auto report = [&](bool is_risk, const std::string& who, const setting_holders& values) {
    if (values.size() > 1)
      found.push_back(
        {is_risk ? symptom::weight::risk : note,
         who + " differ in " + key + ": " + holders_text(values),
         "Give them one value, in cluster.json of cafmq cluster init or in their files.",
         {},
         is_risk ? health_state::disagreement : health_state::other});
  };
  for (const auto& [name, values] : by_broker)
    report(with_elections.contains(name), "the replicas of broker " + name, values);
  for (const auto& [name, values] : by_cluster)
    report(false, "the brokers of cluster " + name, values);
}

} // namespace

std::vector<symptom> review_for_production(const settings& node, bool is_clock_synchronized) {
  const auto is_exposed = [&](std::string_view section, const std::string& bind_address) {
    return node.has(section) && !is_loopback(bind_address);
  };
  std::vector<symptom> found;
  constexpr std::int64_t plausible_timeout_ms_min = 100;
  if (const auto timeout = node.node.send_timeout.count();
      timeout > 0 && timeout < plausible_timeout_ms_min)
    found.push_back({note,
                     "node.sendTimeoutMs is only " + std::to_string(timeout)
                       + " ms, so even short bursts of sends are refused",
                     "Set it to the timeout of your producers in milliseconds, usually 3000."});
  if (!is_exposed("broker", node.broker.bind_address)
      && !is_exposed("namesrv", node.name_server.bind_address)
      && !is_exposed("controller", node.controller.bind_address))
    return found;
  if (node.has("broker")) review_broker(node.broker, found);
  if (node.has("controller") && node.controller.enable_elect_unclean_master)
    found.push_back({note, "the controller can elect a replica that lacks acknowledged messages",
                     "Set controller.enableElectUncleanMaster to false."});
  if (node.has("controller") && node.controller.initial_replicas < 2)
    found.push_back({note, "controllers that have lost their disks can elect an empty replica",
                     "Set controller.initialReplicas to the number of replicas of a broker name."});
  if (!is_exposed("console", node.console.bind_address))
    found.push_back({note, "no other machine can read the metrics of this node",
                     "Set console.bindAddress: docs/monitoring.md"});
  if (!is_clock_synchronized)
    found.push_back({note, "the clock of this machine is not synchronized",
                     "Run an NTP client, such as systemd-timesyncd or chrony."});
  return found;
}

std::vector<symptom> review_for_production(const cluster_report& cluster) {
  std::vector<symptom> found;
  for (const auto& [address, known] : cluster.settings)
    review_broker(reviewed_part_of(known), found);
  for (const char* key :
       {"store.fileReservedTime", "store.deadLetterReservedTime",
        "store.tieredStoreFileReservedTime", "store.cleanFileForciblyEnable", "store.flushDiskType",
        "broker.brokerRole", "broker.minInSyncReplicas", "broker.allAckInSyncStateSet"})
    compare_setting(cluster, key, found);
  return found;
}

} // namespace cafmq::program
