#pragma once

#include <caf/actor_system.hpp>
#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "actors/broker/store/store_directory.hpp"
#include "config/controller_config.hpp"
#include "messages/connector.hpp"
#include "runtime/net/client_port.hpp"

namespace cafmq {

/// A controller with its disk and its open port.
class controller_role {
public:
  /// Errors: io_error, store_locked, store_corrupt, each with a sentence.
  static caf::expected<std::unique_ptr<controller_role>> start(caf::actor_system& system,
                                                               const controller_config& config,
                                                               const connector_handle& connector,
                                                               const port_terms& terms);

  ~controller_role();

  /// False when it has not ended by `deadline`.
  bool stop(std::chrono::steady_clock::time_point deadline);

  caf::strong_actor_ptr handle() const;
  const controller_handle& controller() const { return controller_; }
  std::uint16_t port() const { return port_; }

private:
  explicit controller_role(caf::actor_system& system) : system_(system) {}

  caf::actor_system& system_;
  std::unique_ptr<store_directory> disk_; ///< outlives the actor
  controller_handle controller_;
  client_port tools_; ///< mqadmin
  std::uint16_t port_ = 0;
};

} // namespace cafmq
