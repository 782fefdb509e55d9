#pragma once

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/expected.hpp>
#include <cstdint>
#include <string>

#include "messages/errors.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/controller.hpp"
#include "messages/handles/name_server.hpp"
#include "runtime/net/shared_port.hpp"

namespace cafmq {

/// Adds the settings to change to the error of a port. `section` is that of the port's role.
caf::error with_port_settings(const caf::error& why, const std::string& section);

/// Stands for the interface of a server in the handshake, so that a dialer can check its role.
template <class Handle>
inline constexpr const char* role_name = nullptr;
template <>
inline constexpr const char* role_name<name_server_handle> = "name server";
template <>
inline constexpr const char* role_name<broker_handle> = "broker";
template <>
inline constexpr const char* role_name<controller_handle> = "controller";

/// As `publish`.
caf::expected<std::uint16_t> open_port(caf::actor_system& system, caf::strong_actor_ptr who,
                                       const char* role, const std::string& bind_address,
                                       std::uint16_t port, port_guests guests);

/// Opens a port of the native link for `handle`, on one address only (CAF's default would be all of
/// them), and returns the port; 0 takes a free one. `guests` share
/// the port. Error: io_error, naming the address.
template <class Handle>
caf::expected<std::uint16_t> publish(caf::actor_system& system, const Handle& handle,
                                     const std::string& bind_address, std::uint16_t port,
                                     port_guests guests = {}) {
  static_assert(role_name<Handle> != nullptr);
  return open_port(system, caf::actor_cast<caf::strong_actor_ptr>(handle), role_name<Handle>,
                   bind_address, port, std::move(guests));
}

} // namespace cafmq
