#include <algorithm>

#include "config/config_check.hpp"
#include "config/rocketmq/key_rules.hpp"

namespace cafmq::rocketmq {

namespace {

struct controller_group {
  std::map<std::string, std::string> addresses{}; ///< by id, which orders them alike in all files
  std::string own_id{};
  std::string peers_key;
  std::string own_key;
};

/// n0-127.0.0.1:9878;n1-127.0.0.1:9868
controller_group dledger_group(apache_file& file) {
  controller_group group{.peers_key = "controllerDLegerPeers", .own_key = "controllerDLegerSelfId"};
  group.own_id = file.text(group.own_key);
  file.text("controllerDLegerGroup");
  for (const auto& peer : split_list(file.text(group.peers_key), ';')) {
    const auto dash = peer.find('-');
    if (dash == std::string::npos
        || !group.addresses.emplace(peer.substr(0, dash), peer.substr(dash + 1)).second)
      file.refuse(group.peers_key, "has \"" + peer + "\"; write ID-host:port, with each id once");
  }
  return group;
}

/// Brokers use the RPC addresses, which stand in the order of the Raft addresses.
controller_group jraft_group(apache_file& file) {
  controller_group group{.peers_key = "jRaftControllerRPCAddr", .own_key = "jRaftServerId"};
  group.own_id = file.text(group.own_key);
  file.text("jRaftGroupId");
  const auto ids = split_list(file.text("jRaftInitConf"), ',');
  const auto addresses = split_list(file.text(group.peers_key), ',');
  if (ids.size() != addresses.size())
    file.refuse(group.peers_key, "needs one address for each of jRaftInitConf");
  for (std::size_t i = 0; i < std::min(ids.size(), addresses.size()); ++i)
    group.addresses[ids[i]] = addresses[i];
  return group;
}

} // namespace

void translate_controller(apache_file& file, bool is_embedded) {
  const bool is_jraft = lower_case(file.text("controllerType")) == "jraft";
  const auto group = is_jraft ? jraft_group(file) : dledger_group(file);
  const auto own = group.addresses.find(group.own_id);
  if (own == group.addresses.end()) {
    file.refuse(group.own_key, "must name one of the controllers in " + group.peers_key);
    return;
  }
  std::vector<std::string> peers;
  peers.reserve(group.addresses.size());
  for (const auto& [id, address] : group.addresses)
    peers.push_back(address);
  const auto id = std::to_string(std::distance(group.addresses.begin(), own) + 1);
  const auto colon = own->second.rfind(':');
  const auto host = own->second.substr(0, colon);
  file.set("controller.controllerPeers", address_list(joined(peers, ";")), group.peers_key);
  file.set("controller.controllerId", id, group.own_key);
  file.set("controller.listenPort", own->second.substr(colon + 1), group.peers_key);
  const char* everywhere = file.around.has_ipv6 ? "::" : "0.0.0.0";
  if (is_loopback(host) && (is_embedded || !file.has("bindAddress")))
    file.set("controller.bindAddress", host == "localhost" ? "127.0.0.1" : host);
  else
    set_bind_address(file, "controller", everywhere);
  // Apache's own files stay as they are, and several controllers may share the directory.
  auto directory = file.text("controllerStorePath");
  if (directory.empty())
    directory = (file.home().empty() ? "." : file.home())
                + (is_jraft ? "/jRaftController" : "/DLedgerController");
  file.set("controller.controllerStorePath", directory + "/cafmq-" + id);
}

} // namespace cafmq::rocketmq
