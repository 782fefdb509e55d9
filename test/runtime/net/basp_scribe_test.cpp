#include <caf/binary_serializer.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/scoped_actor.hpp>
#include <doctest/doctest.h>
#include <future>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "messages/name_server.hpp"
#include "runtime/net/basp_scribe.hpp"
#include "runtime/net/connector_actor.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/link_scribe.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/system/actor_system.hpp"
#include "support/fake_broker.hpp"

namespace basp_scribe_test {

using namespace cafmq;
using namespace std::chrono_literals;
namespace basp = caf::io::basp;

namespace {

struct two_nodes {
  explicit two_nodes(unsigned io_threads)
      : client(make_actor_system({1, 3s, nullptr, io_threads})),
        server(make_actor_system({1, 3s, nullptr, io_threads})) {}
  ~two_nodes() {
    caf::anon_send_exit(connector, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(name_server, caf::exit_reason::user_shutdown);
  }

  /// The error; empty: connected.
  std::string connect(std::uint16_t to) {
    std::string problem;
    caf::scoped_actor self{*client};
    self->request(connector, 10s, connect_name_server{"127.0.0.1:" + std::to_string(to)})
      .receive([](const name_server_link&) {},
               [&](const caf::error& why) { problem = sentence(why); });
    return problem;
  }

  /// A further dial of the client, which has not yet found that it is redundant.
  int dial_again() {
    std::vector<char> payload;
    auto id = client->node();
    REQUIRE_FALSE(caf::binary_serializer{*client, payload}(id));
    basp::header header{
      basp::message_type::client_handshake, 0, static_cast<std::uint32_t>(payload.size()), 0, 0, 0};
    std::vector<char> bytes{native_link_mark};
    REQUIRE_FALSE(caf::binary_serializer{*client, bytes}(header, id));
    const auto socket = dial({"127.0.0.1", port}, 3s);
    REQUIRE(socket);
    REQUIRE(::send(*socket, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes));
    return *socket;
  }

  /// The connection on which the server sends to the client, once it has that many.
  std::int64_t route_with(std::size_t connections) {
    const auto broker = server->middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
    auto& routes = caf::actor_cast<caf::io::basp_broker*>(broker)->instance.tbl();
    const auto count = [&] {
      const auto size = std::make_shared<std::promise<std::size_t>>();
      auto result = size->get_future();
      server->middleman().backend().post(
        [&, size] { size->set_value(routes.direct_by_hdl_.size()); });
      return result.get();
    };
    const auto deadline = std::chrono::steady_clock::now() + 2s;
    while (count() != connections && std::chrono::steady_clock::now() < deadline) {
    }
    REQUIRE(count() == connections);
    const auto route = routes.lookup_direct(client->node());
    REQUIRE(route);
    return route->id();
  }

  owned_actor_system client;
  owned_actor_system server;
  connector_handle connector = *spawn_native_connector(*client, {.connect_timeout = 1'500ms});
  name_server_handle name_server = test::spawn_fake_name_server(*server, {});
  std::uint16_t port = *publish(*server, name_server, "127.0.0.1", 0);
};

} // namespace

TEST_CASE("native link: closing a redundant connection does not change the route") {
  for (const unsigned io_threads : {1U, 2U}) {
    two_nodes nodes{io_threads};
    REQUIRE(nodes.connect(nodes.port) == "");
    const auto selected = nodes.route_with(1);
    std::vector<int> redundant(8);
    std::ranges::generate(redundant, [&] { return nodes.dial_again(); });
    for (; !redundant.empty(); redundant.pop_back()) {
      CHECK(nodes.route_with(redundant.size() + 1) == selected);
      ::close(redundant.back());
    }
    CHECK(nodes.route_with(1) == selected);
  }
}

TEST_CASE("native link: the end of a used connection ends the peer's newer ones, too") {
  for (const unsigned io_threads : {1U, 2U}) {
    two_nodes nodes{io_threads};
    caf::scoped_actor self{*nodes.client};
    self
      ->request(nodes.connector, 10s,
                connect_name_server{"127.0.0.1:" + std::to_string(nodes.port)})
      .receive(
        [&](const name_server_link& link) {
          self->request(link.handle, 10s, get_topic_route{{"orders"}})
            .receive([](const topic_route&) {}, [](const caf::error& why) { FAIL(sentence(why)); });
        },
        [](const caf::error& why) { FAIL(sentence(why)); });
    const int newer = nodes.dial_again();
    const auto used = caf::io::connection_handle::from_int(nodes.route_with(2));
    ::shutdown(basp_scribe::socket_of(used), SHUT_RDWR);
    pollfd closed{newer, POLLRDHUP, 0};
    CHECK(::poll(&closed, 1, 1'500) == 1); // sooner than the connection timeout
    ::close(newer);
  }
}

TEST_CASE("native link: a heartbeat tick does not end a pending handshake") {
  namespace network = caf::io::network;
  const auto silent = network::new_tcp_acceptor_impl(0, "127.0.0.1", true);
  REQUIRE(silent);
  for (const unsigned io_threads : {1U, 2U}) {
    const auto problem = two_nodes{io_threads}.connect(*network::local_port_of_fd(*silent));
    CHECK_MESSAGE(problem.find("does not respond") != std::string::npos, problem);
  }
  ::close(*silent);
}

TEST_CASE("native link: a reused socket number gets a new handle") {
  for (const unsigned io_threads : {1U, 2U}) {
    auto system = make_actor_system({1, 0s, nullptr, io_threads});
    auto& loop = system->middleman().backend();
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);
    const int number = ::dup(socket);
    const auto first = make_native_scribe(loop, number)->hdl().id();
    REQUIRE(::dup2(socket, number) == number);
    CHECK(make_native_scribe(loop, number)->hdl().id() != first);
    ::close(socket);
  }
}

} // namespace basp_scribe_test
