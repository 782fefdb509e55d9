#pragma once

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/expected.hpp>
#include <cstdint>
#include <set>
#include <string>

#include "messages/errors.hpp"
#include "runtime/net/advertised_requests.hpp"
#include "runtime/net/shared_port.hpp"

namespace cafmq {

/// Adds the settings to change to the error of a port. `section` is that of the port's role.
caf::error with_port_settings(const caf::error& why, const std::string& section);

/// As `publish`, for an actor that understands `interface`.
caf::expected<std::uint16_t> open_port(caf::actor_system& system, caf::strong_actor_ptr who,
                                       std::set<std::string> interface,
                                       const std::string& bind_address, std::uint16_t port,
                                       port_guests guests);

/// Opens a port of the native link for `handle`, on one address only (CAF's default would be all of
/// them), and returns the port; 0 takes a free one. `guests` share
/// the port. Error: io_error, naming the address.
template <class Handle>
caf::expected<std::uint16_t> publish(caf::actor_system& system, const Handle& handle,
                                     const std::string& bind_address, std::uint16_t port,
                                     port_guests guests = {}, capability_set capabilities = {}) {
  auto interface = system.message_types(handle);
  interface.merge(requests_of(capabilities));
  return open_port(system, caf::actor_cast<caf::strong_actor_ptr>(handle), std::move(interface),
                   bind_address, port, std::move(guests));
}

} // namespace cafmq
