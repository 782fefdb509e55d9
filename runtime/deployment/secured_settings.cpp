#include "runtime/deployment/secured_settings.hpp"

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <set>

#include "config/broker_addresses.hpp"
#include "config/config_check.hpp"
#include "config/field_table.hpp"
#include "runtime/net/certificate.hpp"
#include "runtime/net/dial.hpp"

namespace cafmq {

namespace {

bool is_wildcard(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

/// The hosts in `addresses` that may lead to a role at `bind_address` and `port`. Name servers that
/// listen on all addresses with the same port cannot be told apart, so each gets all their hosts.
void add_dialed_hosts(const std::vector<std::string>& addresses, const std::string& bind_address,
                      std::uint16_t port, std::set<std::string>& hosts) {
  for (const auto& address : addresses)
    if (const auto dialed = parse_address(address);
        dialed && dialed->port == port
        && (is_wildcard(bind_address) || !is_ip_address(dialed->host)))
      hosts.insert(dialed->host);
}

std::string certified_host(const std::string& host) {
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

} // namespace

certificate_paths node_paths(const std::string& folder, const std::string& node) {
  const auto stem = folder + "/nodes/" + node;
  return {stem + ".pem", stem + ".key", folder + "/authority.pem"};
}

certificate_paths operator_paths(const std::string& folder) {
  return {folder + "/operator.pem", folder + "/operator.key", folder + "/authority.pem"};
}

std::string metrics_token_path(const std::string& folder) { return folder + "/metrics-token"; }

std::optional<std::string> folder_of(const std::string& certificate, const std::string& node) {
  const auto tail = node_paths("", node).certificate;
  if (!certificate.ends_with(tail)) return std::nullopt;
  return certificate.substr(0, certificate.size() - tail.size());
}

std::vector<std::string> hosts_of_node(const settings& node, const std::vector<settings>& all) {
  std::set<std::string> hosts{default_node_name, "localhost", "127.0.0.1", "::1"};
  if (node.has("broker"))
    hosts.insert({node.broker.broker_ip1, node.broker.bind_address,
                  certified_host(client_host_of(node.broker)),
                  certified_host(node_host_of(node.broker))});
  if (node.has("console")) hosts.insert(node.console.bind_address);
  if (const auto& server = node.name_server; node.has("namesrv")) {
    hosts.insert(server.bind_address);
    if (const auto proxy = parse_address(server.proxy_advertised_address))
      hosts.insert(proxy->host);
    for (const auto& other : all)
      for (const auto* addresses :
           {&other.broker.namesrv_addr, &other.console.namesrv_addr, &other.client.namesrv_addr})
        add_dialed_hosts(*addresses, server.bind_address, server.listen_port, hosts);
  }
  if (const auto& controller = node.controller; node.has("controller")) {
    hosts.insert(controller.bind_address);
    const auto& peers = controller.controller_peers;
    if (const auto index = static_cast<std::size_t>(controller.controller_id - 1);
        index < peers.size())
      if (const auto own = parse_address(peers[index])) hosts.insert(own->host);
    for (const auto& other : all)
      add_dialed_hosts(other.broker.controller_addr, controller.bind_address,
                       controller.listen_port, hosts);
  }
  std::erase_if(hosts, [](const auto& host) { return host.empty() || is_wildcard(host); });
  return {hosts.begin(), hosts.end()};
}

std::vector<std::string> name_servers_of(const std::vector<settings>& all) {
  std::set<std::string> found;
  for (const auto& node : all)
    found.insert(node.broker.namesrv_addr.begin(), node.broker.namesrv_addr.end());
  if (!found.empty()) return {found.begin(), found.end()};
  for (const auto& node : all) {
    if (!node.has("namesrv")) continue;
    auto host = node.name_server.bind_address;
    if (is_wildcard(host)) host = certified_host(client_host_of(node.broker));
    if (host.find(':') != std::string::npos) host = std::string{"["}.append(host).append("]");
    found.insert(host + ":" + std::to_string(node.name_server.listen_port));
  }
  return {found.begin(), found.end()};
}

std::string secured_text(const std::string& text, const settings& values,
                         const certificate_paths& paths, const security_choice& choice) {
  const auto before = nlohmann::ordered_json::parse(text);
  auto file = before;
  auto& node = file["node"];
  node["clusterTlsMode"] = choice.mode == cluster_tls_mode::required ? "REQUIRED" : "BOTH";
  node["clusterTlsCertPath"] = paths.certificate;
  node["clusterTlsKeyPath"] = paths.key;
  node["clusterTlsTrustCertPath"] = paths.authorities;
  if (const auto& own = values.node.tls_server_cert_path;
      own.empty() || own == values.node.cluster_tls.cert_path) {
    node["tlsServerCertPath"] = paths.certificate;
    node["tlsServerKeyPath"] = paths.key;
  }
  if (choice.secures_applications)
    node["tlsServerMode"] = "ENFORCING";
  else if (values.node.tls_server_mode == tls_mode::disabled)
    node["tlsServerMode"] = "PERMISSIVE";
  if (values.has("broker")) {
    auto& broker = file["broker"];
    if (choice.secures_applications && !values.broker.authenticates()) broker["aclEnable"] = true;
    if (values.broker.init_authentication_user.empty())
      broker["initAuthenticationUser"] = choice.admin;
  }
  if (values.has("console") && !values.console.cluster_users) {
    if (choice.secures_applications)
      file["console"].emplace("clusterUsers", true);
    else if (values.console.users_file.empty() && !choice.console_users.empty())
      file["console"]["usersFile"] = choice.console_users;
    // The logins that were just added must not send their passwords in clear text.
    if (file["console"] != before.value("console", file["console"])
        && !is_loopback(values.console.bind_address))
      file["console"].emplace("useTLS", true);
  }
  if (values.has("console"))
    file["console"].emplace(
      "metricsTokenFile",
      metrics_token_path(std::filesystem::path{paths.authorities}.parent_path()));
  return file == before ? text : file.dump(2) + "\n";
}

std::string settings_text(const settings& values) {
  const settings defaults;
  auto file = nlohmann::ordered_json::object();
  for (const auto& name : values.sections) {
    auto& section = file[name] = nlohmann::ordered_json::object();
    for (const auto& field : field_table())
      if (field.section == name && field.get(values) != field.get(defaults))
        std::visit([&](const auto& one) { section[std::string{field.key}] = one; },
                   field.get(values));
  }
  // Its default depends on controllerAddr, which may be added later.
  if (values.has("broker") && values.broker.broker_role != broker_role_type::automatic)
    file["broker"]["brokerRole"] = to_text(find_field("broker", "brokerRole")->get(values));
  return file.dump(2) + "\n";
}

std::string client_text(const client_config& client) {
  settings values;
  values.sections = {"client"};
  values.client = client;
  return settings_text(values);
}

} // namespace cafmq
