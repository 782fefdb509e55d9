#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace cafmq::program {

// Which machine runs what in a cluster that `cafmq cluster init` has written. These functions touch
// no files, and throw command_failed.

/// A host whose replicas and controller another one has taken over.
struct former_host {
  std::string host;
  std::int64_t controller_id = 0;
};

struct layout_machine {
  std::string host;
  std::string address{}; ///< IPv4; empty: it is not known
  std::string zone{};
  std::int64_t controller_id = 0;          ///< 0: it runs none
  std::vector<former_host> predecessors{}; ///< oldest first
};

struct layout_broker {
  std::string name;
  std::vector<std::string> hosts; ///< of the replicas 1, 2 and 3
  int slot = 0;                   ///< gives its ports
};

struct cluster_layout {
  static constexpr std::size_t replicas = 3; ///< of each broker name, and of the controller

  std::string id; ///< tells the folders of two clusters apart
  std::vector<layout_machine> machines{};
  std::vector<layout_broker> brokers{};
  std::string balancer{};
  std::string tier{};
  std::string site{};          ///< empty: the cluster has only one
  bool is_second_site = false; ///< it begins as the standby. Not stored, like the next
  std::vector<std::string> other_hosts{};
  std::vector<std::string> first_controllers{}; ///< their hosts, once one of them is replaced
  std::vector<std::string> removed_brokers{};   ///< machines may still have their services
  /// The new host of each that `updated` has replaced. Not stored.
  std::map<std::string, std::string> successors{};
  /// Those that `updated` has dropped as mistakes, which were never installed. Not stored.
  std::vector<std::string> mistyped_hosts{};

  std::vector<std::string> hosts() const;
  /// By id.
  std::vector<std::string> controller_hosts() const;
  /// Null: there is none.
  const layout_machine* machine(const std::string& host) const;
  /// The controllers are no longer the first three, so an empty one must not start a new set.
  bool has_replaced_controller() const;
};

struct site_layouts {
  cluster_layout first{};
  cluster_layout second{}; ///< without machines if there is one site
};

/// The layout that the cluster file, or the options of the command, ask for.
struct layout_request {
  std::vector<std::string> hosts{};
  std::vector<std::string> zones{}; ///< by host; empty: they stay as they are
  std::vector<std::string> brokers{};
  std::string balancer{};
  std::string tier{};
  std::vector<std::string> standby_hosts{};
  std::vector<std::string> sites{};
  bool is_rebuild = false; ///< all machines are empty, so the controllers start a new set

  bool operator==(const layout_request&) const = default;
};

/// An absolute path or a URL.
bool is_tier_location(const std::string& text);

/// A new host takes the replicas and the controller of a host that is no longer listed; without
/// one, the others do. If the new host has had that place before, or the dropped name never had an
/// address although others have, that corrects a typo, and no controller gets a new id. A new
/// broker name gets the machines with the fewest replicas, in different zones if it can.
cluster_layout updated(cluster_layout layout, const layout_request& request);

/// The same for the second site, which has the broker names, the balancer and the tier of `first`.
/// It tells each site about the other. Without machines if there is none.
cluster_layout updated_standby(cluster_layout second, cluster_layout& first,
                               const layout_request& request);

/// Tells each site about the other.
void pair_sites(cluster_layout& first, cluster_layout& second);

std::string to_text(const cluster_layout& layout);
/// `file` is only named in errors.
cluster_layout read_layout(const std::string& text, const std::string& file);

} // namespace cafmq::program
