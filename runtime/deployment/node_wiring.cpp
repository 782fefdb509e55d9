#include "runtime/deployment/node_wiring.hpp"

#include <nlohmann/json.hpp>

#include "runtime/deployment/secured_settings.hpp"

namespace cafmq {

namespace {

void wire_controller(const node_wiring& node, const site_wiring& site,
                     nlohmann::ordered_json& section) {
  const auto& own = *node.controller;
  section.update(
    {{"bindAddress", node.bind_address}, {"listenPort", own.port}, {"controllerId", own.id}});
  section.emplace("controllerStorePath", own.store);
  // The first set stays in the files of its members, which may restart before it is replaced.
  if (site.has_replaced_controller)
    section["controllerJoin"] = true;
  else
    section["controllerPeers"] = site.controllers;
  if (own.id > std::ssize(site.controllers)) section.erase("controllerPeers");
}

void wire_replica(const node_wiring& node, const site_wiring& site, nlohmann::ordered_json& file) {
  const auto& own = *node.replica;
  auto& broker = file["broker"];
  const auto set_or_erase = [&](const char* key, const auto& value) {
    if (value.empty())
      broker.erase(key);
    else
      broker[key] = value;
  };
  broker.update({{"brokerName", own.broker},
                 {"brokerId", own.id},
                 {"bindAddress", node.bind_address},
                 {"listenPort", own.port},
                 {"vipListenPort", own.vip_port},
                 {"namesrvAddr", site.name_servers}});
  set_or_erase("controllerAddr", site.controllers);
  set_or_erase("brokerIP1", own.address);
  set_or_erase("advertisedHost", own.host);
  set_or_erase("zoneName", own.zone);
  if (!site.name.empty())
    broker.update({{"siteName", site.name},
                   {"asyncLearner", site.is_second},
                   {"otherSiteNamesrvAddr", site.other_name_servers}});
  file["store"].emplace("storePathRootDir", own.store);
  if (!own.tier.empty()) file["store"].emplace("tieredStoreFilePath", own.tier);
}

} // namespace

std::string wired_text(const std::string& text, const node_wiring& node, const site_wiring& site) {
  auto file = nlohmann::ordered_json::parse(text);
  if (node.name_server)
    file["namesrv"].update({{"bindAddress", node.bind_address},
                            {"listenPort", node.name_server->port},
                            {"proxyListenPort", node.name_server->proxy_port},
                            {"proxyAdvertisedAddress", node.name_server->proxy_address}});
  if (node.controller)
    wire_controller(node, site, file["controller"]);
  else if (node.name_server)
    file.erase("controller");
  if (node.replica) wire_replica(node, site, file);
  if (!site.name.empty())
    file["node"].update(
      {{"clusterTlsNodeNames", site.is_second ? second_site_node_name : default_node_name},
       {"clusterTlsLearnerNames", site.is_second ? default_node_name : second_site_node_name}});
  if (node.console_port != 0)
    file["console"].update({{"bindAddress", node.bind_address}, {"listenPort", node.console_port}});
  return file.dump(2) + "\n";
}

} // namespace cafmq
