#pragma once

#include <caf/actor_system.hpp>
#include <caf/expected.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "actors/broker/protocol/local_broker_handle.hpp"
#include "config/settings.hpp"
#include "messages/connector.hpp"

namespace cafmq {

struct metadata_files;
struct broker_counters;
struct port_terms;

/// A broker with everything that it owns: store, commit log, metadata, front door, open port.
class broker_role {
public:
  /// Opens the store (and recovers it), starts the actors and opens the port. Errors: io_error,
  /// store_locked, store_corrupt, each with a sentence.
  static caf::expected<std::unique_ptr<broker_role>> start(caf::actor_system& system,
                                                           const settings& configured,
                                                           const connector_handle& connector,
                                                           const port_terms& terms);

  ~broker_role();

  /// Closes the port, ends the broker, then what it stores with; false when something has not ended
  /// by `deadline`.
  bool stop(std::chrono::steady_clock::time_point deadline);

  caf::strong_actor_ptr handle() const;
  std::string address() const; ///< host:port that clients are told
  std::uint16_t port() const;
  const local_broker_handle& front_door() const;
  /// What it has done until now; to be read without asking anybody.
  std::shared_ptr<const broker_counters> counters() const;

private:
  caf::error open_port(const broker_config& config, const connector_handle& connector,
                       const port_terms& terms);

  struct parts;
  explicit broker_role(std::unique_ptr<parts> inside);
  std::unique_ptr<parts> parts_;
};

} // namespace cafmq
