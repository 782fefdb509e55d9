#include <algorithm>
#include <caf/actor_addr.hpp>
#include <caf/actor_cast.hpp>
#include <caf/detail/socket_guard.hpp>
#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/support/safe_actor.hpp"
#include "messages/message_carrier.hpp"
#include "runtime/net/client_connection_actor.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/net/link_doorman.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

namespace io = caf::io;

/// A client that has just come; its socket is closed if nobody takes it.
struct new_client {
  std::shared_ptr<caf::detail::socket_guard> socket;
};

/// A port that is listened to already.
struct more_clients {
  int listener = -1;
};

} // namespace

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::new_client)
CAFMQ_LOCAL_MESSAGE(cafmq::more_clients)

namespace cafmq {

namespace {

/// RocketMQ's clients send heartbeats every 30 s, and give a silent server up after 120 s.
constexpr std::chrono::seconds silence_max{120};

/// How long gRPC and proxied clients get to finish their calls when the server stops.
constexpr std::chrono::seconds stop_grace{3};

/// Gives sockets to the acceptor.
socket_taker taker_for(const caf::actor& to) {
  return [to = to.address()](int socket) {
    const new_client news{std::make_shared<caf::detail::socket_guard>(socket)};
    if (const auto acceptor = caf::actor_cast<caf::actor>(to)) caf::anon_send(acceptor, news);
  };
}

/// The connections of a port, spread over the loops.
class connection_table {
public:
  struct entry {
    caf::actor connection;
    std::size_t loop = 0;
  };

  explicit connection_table(caf::actor_system& system) : loops_(client_loops(system)) {
    if (loops_.empty()) loops_.push_back(&system.middleman().backend());
    counts_.resize(loops_.size());
  }

  caf::actor open(int socket, const client_terms_ptr& terms) {
    const auto loop = static_cast<std::size_t>(std::ranges::min_element(counts_) - counts_.begin());
    auto connection = spawn_connection(*loops_[loop], socket, terms);
    ++counts_[loop];
    entries_.emplace(connection.address(), entry{connection, loop});
    return connection;
  }

  void forget(const caf::actor_addr& connection) {
    if (const auto found = entries_.extract(connection)) --counts_[found.mapped().loop];
  }

  const std::map<caf::actor_addr, entry>& all() const { return entries_; }

private:
  std::vector<io::network::multiplexer*> loops_;
  std::vector<std::size_t> counts_; // by loop
  std::map<caf::actor_addr, entry> entries_;
};

/// Knows all connections: it looks after the silent ones, and ends them with itself.
caf::behavior client_acceptor(io::broker* self, const client_terms_ptr& terms) {
  make_safe(self);
  const auto lines = std::make_shared<connection_table>(self->system());
  const auto ending = std::make_shared<std::optional<caf::error>>();
  const auto listeners = std::make_shared<std::vector<io::accept_handle>>();
  self->set_down_handler([=](const caf::down_msg& down) {
    lines->forget(down.source);
    if (*ending && lines->all().empty()) self->quit(**ending);
  });
  // Anonymous: an I/O broker that has ended keeps its unread messages, and so their senders.
  self->set_exit_handler([=](const caf::exit_msg& message) {
    if (lines->all().empty()) return self->quit(message.reason);
    *ending = message.reason;
    // First, so that a load balancer takes the clients that connect again to another server.
    for (const auto& listener : std::exchange(*listeners, {}))
      self->close(listener);
    for (const auto& [address, line] : lines->all())
      caf::anon_send(line.connection, stop_serving{});
    self->delayed_anon_send(self, stop_grace, stop_serving{});
  });
  self->delayed_send(self, silence_max, look_at_client{});
  return {
    [=](const new_client& news) {
      if (!*ending) self->monitor(lines->open(news.socket->release(), terms));
    },
    [=](stop_serving) {
      for (const auto& [address, line] : lines->all())
        caf::anon_send(line.connection, caf::exit_msg{self->address(), **ending});
      self->quit(**ending);
    },
    [=](const more_clients& port) {
      auto& backend =
        dynamic_cast<io::network::default_multiplexer&>(self->system().middleman().backend());
      const auto take = taker_for(caf::actor{self});
      listeners->push_back(io::network::accept_hdl_from_socket(port.listener));
      self->add_doorman(
        caf::make_counted<link_doorman>(backend, port.listener, port_guests{take, {}, false}));
    },
    [=](site_moved news) {
      for (const auto& [address, line] : lines->all())
        caf::anon_send(line.connection, news);
    },
    [=](look_at_client look) {
      for (const auto& [address, line] : lines->all())
        self->send(line.connection, look);
      self->delayed_send(self, silence_max, look);
    },
  };
}

} // namespace

client_port make_client_port(caf::actor_system& system, std::shared_ptr<tls_terms> tls,
                             gateway::session_maker make, grpc_session_maker make_grpc,
                             site_port sites) {
  // Client loops outnumber the threads of leases, log and replication, and would starve them. This
  // way the excess waits in the sockets, where it can still be refused.
  if (tls->send_timeout().count() > 0)
    for (auto* loop : client_loops(system))
      dynamic_cast<event_loop&>(*loop).lower_priority();
  client_port result;
  auto terms = std::make_shared<client_terms>();
  terms->tls = std::move(tls);
  terms->memory = terms->tls->client_memory();
  terms->make = std::move(make);
  terms->make_grpc = std::move(make_grpc);
  terms->sites = sites;
  result.acceptor = system.middleman().spawn_broker(client_acceptor, std::move(terms));
  if (sites.forwarding)
    sites.forwarding->listen([address = result.acceptor.address()] {
      if (const auto acceptor = caf::actor_cast<caf::actor>(address))
        caf::anon_send(acceptor, site_moved{});
    });
  result.take = taker_for(result.acceptor);
  return result;
}

caf::error open_more(const client_port& port, const std::string& bind_address,
                     std::uint16_t number) {
  const auto listener = io::network::new_tcp_acceptor_impl(number, bind_address.c_str(), true);
  if (!listener)
    return make_error(errc::io_error, "port " + std::to_string(number) + " of " + bind_address
                                        + " cannot be opened");
  caf::anon_send(port.acceptor, more_clients{*listener});
  return {};
}

} // namespace cafmq
