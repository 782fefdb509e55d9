#include "runtime/net/publish.hpp"

#include <caf/atom.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/make_counted.hpp>
#include <caf/send.hpp>
#include <utility>

#include "runtime/net/link_doorman.hpp"

namespace cafmq {

caf::error with_port_settings(const caf::error& why, const std::string& section) {
  return make_error(code_of(why), sentence(why) + "; check " + section + ".listenPort and "
                                    + section + ".bindAddress");
}

caf::expected<std::uint16_t> open_port(caf::actor_system& system, caf::strong_actor_ptr who,
                                       const char* role, const std::string& bind_address,
                                       std::uint16_t port, port_guests guests) {
  namespace network = caf::io::network;
  auto listener = network::new_tcp_acceptor_impl(port, bind_address.c_str(), true);
  if (!listener)
    return make_error(errc::io_error, "port " + std::to_string(port) + " of " + bind_address
                                        + " cannot be opened: another process uses it, or the "
                                          "address does not belong to this machine");
  auto& middleman = system.middleman();
  auto& backend = dynamic_cast<network::default_multiplexer&>(middleman.backend());
  caf::io::doorman_ptr doorman =
    caf::make_counted<link_doorman>(backend, *listener, std::move(guests));
  const auto opened = doorman->port();
  // What CAF's `publish` tells its broker of the native link.
  auto basp = middleman.named_broker<caf::io::basp_broker>(caf::atom("BASP"));
  caf::anon_send(basp, caf::publish_atom_v, std::move(doorman), opened, std::move(who),
                 std::set<std::string>{role});
  return opened;
}

} // namespace cafmq
