#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace cafmq {

// The settings by which the nodes of a cluster find each other and their data. `cluster init`,
// `cluster start` and scenarios with real processes all write them with `wired_text`.

/// What all nodes of a site share. Addresses are host:port.
struct site_wiring {
  std::vector<std::string> name_servers{};
  std::vector<std::string> controllers{}; ///< by id; empty: the masters are fixed
  /// The controllers are no longer the first ones, so an empty one must not start a new set.
  bool has_replaced_controller = false;
  std::string name{};     ///< empty: the cluster has only one site
  bool is_second = false; ///< it begins as the standby
  std::vector<std::string> other_name_servers{};
};

struct name_server_wiring {
  int port = 0;
  int proxy_port = 0;
  std::string proxy_address{};
};

struct controller_wiring {
  std::int64_t id = 0;
  int port = 0;
  std::string store{};
};

struct replica_wiring {
  std::string broker;
  std::int64_t id = 0;
  int port = 0;
  int vip_port = 0;
  std::string address{}; ///< IPv4; empty: it is not known
  std::string host{};    ///< empty: clients dial `address`
  std::string zone{};
  std::string store{};
  std::string tier{};
};

struct node_wiring {
  std::string bind_address;
  std::optional<name_server_wiring> name_server{};
  std::optional<controller_wiring> controller{};
  std::optional<replica_wiring> replica{};
  int console_port = 0; ///< 0: it has no console
};

/// The configuration file `text` with the addresses and ids of `node`. It keeps all other values,
/// and also the stores and the tier if `text` names them.
std::string wired_text(const std::string& text, const node_wiring& node, const site_wiring& site);

} // namespace cafmq
