#pragma once

#include <functional>
#include <map>
#include <string>

#include "runtime/deployment/node_wiring.hpp"
#include "runtime/testing/scenario/cluster/node_settings.hpp"

namespace cafmq::scenario {

/// Replaces a file, which only its owner may read. Throws std::runtime_error.
void write_private_file(const std::string& path, const std::string& text);

struct node_ports {
  int main = 0;
  int proxy = 0;   ///< of a name server; 0: none
  int console = 0; ///< 0: none
};

/// Where the nodes of a scenario run on this machine.
struct local_placement {
  std::string folder;                        ///< absolute; it gets the configurations and keys
  std::map<std::string, node_ports> ports{}; ///< of each node; others dial them at 127.0.0.1
  std::string bind_address = "127.0.0.1";
  int balancer_port = 0; ///< in front of the proxies; 0: there is none
  std::string tier{};    ///< in place of each configured one; empty: they stay
  broker_config defaults{};
};

/// The configuration files of a scenario's nodes, with an authority and a user of their own. Stores
/// are relative to the nodes' working directory. Functions throw std::runtime_error.
class cluster_files {
public:
  /// Writes all files, and keeps the keys that are there. `of` must outlive it.
  cluster_files(const story& of, local_placement where);

  /// As `node_settings::change`, for the file of that node.
  void change(const step& what, const std::string& broker);
  /// Gives one replica another tier, or none if `path` is empty.
  void move_tier(const std::string& replica, const std::string& path);

  const std::string& tier() const { return where_.tier; }
  const node_settings& nodes() const { return nodes_; }
  const node_ports& ports_of(const std::string& node) const { return where_.ports.at(node); }
  std::string file_of(const std::string& node) const {
    return where_.folder + "/" + node + ".json";
  }
  static std::string store_of(const std::string& node) { return "store-" + node; }
  static std::string address_at(int port) { return "127.0.0.1:" + std::to_string(port); }
  std::string address_of(const std::string& node) const { return address_at(ports_of(node).main); }
  static const char* site_name(bool is_standby) { return is_standby ? "standby" : "first"; }

  /// For the native protocol, with the name servers of both sites.
  client_config operator_config() const;
  /// For the remoting protocol, through the proxies if there are any.
  client_config application_config() const;
  /// The same as files.
  std::string operator_file() const { return security_folder() + "/operator.json"; }
  std::string application_file() const { return security_folder() + "/admin.json"; }

private:
  std::string security_folder() const { return where_.folder + "/security"; }
  std::vector<std::string> addresses_of(const std::vector<std::string>& nodes) const;
  site_wiring site_of(const std::string& node) const;
  void write_keys();
  void write_node(const std::string& node) const;

  const story& scenario_;
  local_placement where_;
  node_settings nodes_;
  std::string password_;
  std::map<std::string, std::string> moved_tiers_; ///< by replica
};

} // namespace cafmq::scenario
