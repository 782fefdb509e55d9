#include <caf/event_based_actor.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <doctest/doctest.h>
#include <future>
#include <optional>
#include <string>

#include "runtime/net/connector_actor.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/basp_link.hpp"

namespace cafmq::test::basp_link_test {
namespace {

using namespace std::chrono_literals;
using bytes = std::vector<char>;

/// With one I/O thread it has CAF's own BASP broker, like every node of release 1.3.
struct peer {
  explicit peer(unsigned io_threads) : system(make_actor_system({1, 0s, nullptr, io_threads})) {}
  ~peer() { caf::anon_send_exit(connector, caf::exit_reason::user_shutdown); }

  caf::actor handle() const { return caf::actor_cast<caf::actor>(self); }

  caf::actor connect_to(peer& other) {
    const auto port =
      publish(*other.system, caf::actor_cast<name_server_handle>(other.self), "127.0.0.1", 0);
    REQUIRE(port);
    caf::actor found;
    self->request(connector, 60s, connect_name_server{"127.0.0.1:" + std::to_string(*port)})
      .receive(
        [&](const name_server_link& link) { found = caf::actor_cast<caf::actor>(link.handle); },
        [](const caf::error& why) { FAIL(sentence(why)); });
    return found;
  }

  template <class T = std::string>
  T next() {
    T result;
    self->receive(
      [&](T& value) {
        result = std::move(value);
        sender = caf::actor_cast<caf::actor>(self->current_sender());
      },
      caf::after(60s) >> [] { FAIL("no message has arrived"); });
    return result;
  }

  owned_actor_system system;
  visit here;
  connector_handle connector = *spawn_native_connector(*system, {.connect_timeout = 60s});
  caf::scoped_actor self{*system};
  caf::actor sender; ///< of the last message
};

/// A link without a socket.
struct fed_link {
  fed_link() {
    auto* broker = caf::actor_cast<caf::io::basp_broker*>(
      node.system->middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP")));
    const auto connection = caf::io::connection_handle::from_int(1);
    broker->instance.tbl().add_direct(connection, *caf::make_node_id(1, std::string(40, 'a')));
    broker->instance.write_heartbeat(nullptr, heartbeat);
    link = basp_link::open(broker, connection, {});
    REQUIRE(link);
    node.system->registry().put(node.self->id(), node.handle());
  }

  void append(std::string text, bytes& to) {
    caf::scoped_execution_unit context{&*node.system};
    remote_message{node.system->node(), node.self->id(),
                   caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, std::move(text))}
      .serialize(context, to);
  }
  void append(std::string text, std::string& to) {
    bytes frame;
    append(std::move(text), frame);
    to.append(frame.begin(), frame.end());
  }
  bytes dispatch(std::chrono::milliseconds time = {}) {
    return link->dispatch(received, basp_link::time_point{time});
  }

  peer node{2};
  std::shared_ptr<basp_link> link;
  std::string received;
  bytes heartbeat;
};

} // namespace

TEST_CASE("basp_link: a message is delivered when its last byte arrives, without the broker") {
  fed_link fed;
  bytes frame;
  fed.append("first", frame);
  for (const char byte : frame) {
    CHECK_FALSE(fed.node.self->has_next_message());
    fed.received.push_back(byte);
    CHECK(fed.dispatch().empty());
  }
  CHECK(fed.node.next() == "first");
  CHECK(fed.received.empty());
}

TEST_CASE("basp_link: no message overtakes a frame for the broker") {
  fed_link fed;
  fed.append("first", fed.received);
  auto rest = fed.heartbeat;
  SUBCASE("a valid one") {}
  SUBCASE("an invalid one") { std::ranges::fill(rest, 'x'); }
  fed.append("second", rest);
  fed.received.insert(fed.received.end(), rest.begin(), rest.end());
  CHECK(fed.dispatch() == rest);
  CHECK(fed.node.next() == "first");
  CHECK_FALSE(fed.node.self->has_next_message());
}

TEST_CASE("basp_link: the broker gets a heartbeat after 100 ms or 1 MiB of bypassed input") {
  fed_link fed;
  CHECK(fed.dispatch(100ms).empty()); // a silent peer must time out
  fed.append("late", fed.received);
  CHECK(fed.dispatch(100ms) == fed.heartbeat);
  fed.append("soon", fed.received);
  CHECK(fed.dispatch(199ms).empty());
  fed.append(std::string(std::size_t{1} << 20, 'x'), fed.received);
  CHECK(fed.dispatch(199ms) == fed.heartbeat);
}

TEST_CASE("basp_link: a closed link delivers nothing") {
  fed_link fed;
  fed.append("first", fed.received);
  fed.link->close();
  fed.dispatch();
  CHECK_FALSE(fed.node.self->has_next_message());
}

TEST_CASE("basp_link: messages keep their order among monitors and exits, also with CAF's broker") {
  const auto text = [](int i) { return std::string(i % 100 == 0 ? 1'500'000 : i, 'x'); };
  for (const auto& [dialing, accepting] : {std::pair{1U, 2U}, {2U, 1U}, {2U, 2U}}) {
    peer client{dialing}, server{accepting};
    const auto remote = client.connect_to(server);
    for (int i = 0; i < 300; ++i) {
      const caf::scoped_actor passing{*client.system};
      (i % 7 == 0 ? passing : client.self)->send(remote, text(i));
    }
    for (int i = 0; i < 300; ++i)
      REQUIRE(server.next().size() == text(i).size());
    server.self->send(server.sender, "done");
    CHECK(client.next() == "done");
  }
}

TEST_CASE("basp_link: a message leaves while the main loop is blocked") {
  peer client{2}, server{1};
  const auto remote = client.connect_to(server);
  std::promise<void> release; // by its destructor
  client.system->middleman().backend().post([gate = release.get_future().share()] { gate.wait(); });
  client.self->send(remote, "first");
  CHECK(server.next() == "first");
}

TEST_CASE("basp_link: an actor of a third node is reached through the node between") {
  peer first{2}, middle{2}, last{2};
  const auto onward = middle.connect_to(last);
  first.self->send(first.connect_to(middle), "request");
  const auto text = middle.next();
  SUBCASE("as a sender") {
    caf::send_as(middle.sender, onward, text);
    CHECK(last.next() == "request");
  }
  SUBCASE("as a value") {
    middle.self->send(onward, middle.sender);
    last.sender = last.next<caf::actor>();
  }
  last.self->send(last.sender, "response");
  CHECK(first.next() == "response");
}

TEST_CASE("basp_link: monitors fire when the other node stops") {
  peer server{2};
  std::optional<peer> client{std::in_place, 2U};
  client->self->send(client->connect_to(server), "last");
  CHECK(server.next() == "last");
  server.self->monitor(server.sender);
  const auto gone = server.sender.address();
  client.reset();
  CHECK(server.next<caf::down_msg>().source == gone);
}

} // namespace cafmq::test::basp_link_test
