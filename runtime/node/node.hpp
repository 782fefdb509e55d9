#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>

#include "config/node_config.hpp"
#include "runtime/metrics/node_figures.hpp"

namespace cafmq {

using node_metrics = node_figures;

/// A node could not be started; `what()` is a sentence that says why and what to do.
class node_failed : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// A name server and a broker in this process, on free ports of the loopback interface: for tests
/// and embedding. `directory`: where the broker keeps its store; empty: in memory.
node_config embedded_node_config(const std::string& directory = {});

/// A running node: the roles of its configuration, served from construction to destruction. Nothing
/// of CAF is needed to use it. Starts in tens of milliseconds, on an existing store after its
/// recovery.
///
///     cafmq::node node{cafmq::embedded_node_config()};
///     // clients use node.name_server_address()
class node {
public:
  /// Serves when it returns: its ports are open, and a broker is registered with a name server that
  /// can be reached (a broker whose name servers are all away starts all the same, and registers
  /// when they come). Throws node_failed.
  explicit node(const node_config& config);
  node(node&&) noexcept;
  node& operator=(node&&) noexcept;
  /// As `stop`.
  ~node();

  /// Stops the roles in reverse order: the broker leaves the routes, everything acknowledged is on
  /// disk, offsets are written. Takes ten seconds at most; returns false when a role did not end by
  /// then.
  bool stop();

  /// Reads the TLS files again now; without this call a change applies within seconds. Returns
  /// false when a file cannot be used: the log says why, and the previous ones stay in use. Any
  /// thread may call it.
  bool reload();

  /// Puts the keys in force that differ from the configuration so far: all of them or none. Returns
  /// why not, a line for each key that is wrong or needs a restart; empty: they are in force.
  std::string reconfigure(const node_config& config);

  /// host:port of its name server, broker and controller; empty when it runs none.
  std::string name_server_address() const;
  std::string broker_address() const;
  std::string controller_address() const;
  std::uint16_t name_server_port() const; ///< 0: none
  std::uint16_t broker_port() const;      ///< 0: none

  /// What its roles have done and how they are. Actors are asked for `patience` at most; where one
  /// does not answer, it is what it said last.
  node_metrics metrics(std::chrono::milliseconds patience) const { return figures(patience); }
  /// The same as metrics().
  node_figures figures(std::chrono::milliseconds patience) const;
  /// With another limit for the lag of the groups; 0 leaves the groups out.
  node_metrics metrics(std::chrono::milliseconds patience,
                       std::chrono::milliseconds for_groups) const;

  /// Calls `report` with a sentence when a role ends by itself, for example because its disk
  /// failed; at once, if that has happened. Called from a thread of the node: it must not stop it.
  void on_failure(std::function<void(const std::string&)> report);

private:
  class running;
  std::unique_ptr<running> running_;
};

} // namespace cafmq
