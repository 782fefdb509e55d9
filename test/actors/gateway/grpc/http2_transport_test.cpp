#include <cstring>
#include <doctest/doctest.h>

#include "actors/gateway/grpc/http2_client.hpp"
#include "actors/gateway/grpc/http2_transport.hpp"

namespace http2_transport_test {

using namespace cafmq;
using namespace cafmq::gateway::grpc;
using namespace std::chrono_literals;
using test::framed;

namespace {

struct connection {
  explicit connection(bool reads = true) : client(reads) {}

  /// False: neither side has anything to say.
  bool exchange_once(std::size_t piece = SIZE_MAX) {
    const auto sent = client.take_output();
    for (std::size_t at = 0; at < sent.size(); at += std::min(piece, sent.size()))
      for (auto& event :
           server.receive(std::string_view{sent}.substr(at, piece), now, refused_path))
        if (!event.is_end) messages.push_back(std::move(event));
    const auto answered = server.take_output();
    client.receive(answered);
    bytes_sent += sent.size();
    return !sent.empty() || !answered.empty();
  }
  void exchange(std::size_t piece = SIZE_MAX) {
    while (exchange_once(piece)) {
    }
  }
  int status_of(std::int32_t id) {
    exchange();
    CHECK(client.calls.at(id).is_closed);
    return client.calls.at(id).status();
  }

  test::http2_client client;
  http2_transport server;
  http2_transport::time_point now{1h};
  std::string_view refused_path;
  std::vector<call_event> messages;
  std::size_t bytes_sent = 0;
};

} // namespace

TEST_CASE("http2_transport: messages arrive whole however the bytes are split, and are answered") {
  for (const std::size_t piece : {1, 3, 100'000}) {
    connection c;
    const auto id = c.client.start("Telemetry", framed("one") + framed("") + framed("three"),
                                   {{"grpc-timeout", "3S"}});
    c.exchange(piece);
    REQUIRE(c.messages.size() == 3);
    CHECK(c.messages[0].message + "," + c.messages[1].message + "," + c.messages[2].message
          == "one,,three");
    CHECK(c.messages[0].headers->client == "host@1");
    CHECK(c.messages[0].headers->timeout == 3s);
    std::memcpy(c.server.add_message(id, 2), "ab", 2);
    c.exchange(piece);
    std::memset(c.server.add_message(id, 200'000), 'x', 200'000);
    c.server.finish(id, call_status::unavailable, "100% \n");
    CHECK(c.status_of(id) == 14);
    CHECK(c.client.calls[id].headers["grpc-message"] == "100%25 %0A");
    CHECK(c.client.calls[id].messages()
          == std::vector<std::string>{"ab", std::string(200'000, 'x')});
    CHECK(c.server.unsent_bytes() == 0);
  }
}

TEST_CASE("http2_transport: a stream carries more short messages than its first window") {
  connection c;
  std::string all;
  for (int i = 0; i < 20; ++i)
    all += framed(std::string(32'000, 'x'));
  c.client.start("Telemetry", all, {}, true);
  c.exchange();
  CHECK(c.messages.size() == 20);
}

TEST_CASE("http2_transport: the calls of a refused method are reset, and no others") {
  for (const std::size_t size : {0, 10'000, 70'000}) {
    connection c;
    c.refused_path = "/apache.rocketmq.v2.MessagingService/SendMessage";
    for (int i = 0; i < 1'100; ++i) { // beyond the connection's window, and its limit of resets
      const auto id = c.client.start("SendMessage", framed(std::string(size, 'x')));
      c.exchange(size / 20 + 1);
      REQUIRE(c.client.calls[id].is_closed);
      REQUIRE(c.client.calls[id].headers.empty());
    }
    CHECK(c.server.held_bytes() == 0);
    c.client.start("AckMessage", framed("x"));
    c.exchange();
    c.refused_path = {};
    c.client.start("SendMessage", framed("x"));
    c.exchange();
    CHECK(c.messages.size() == 2);
  }
}

TEST_CASE("http2_transport: a call that breaks a limit is refused, and the connection goes on") {
  connection c;
  CHECK(c.status_of(c.client.start("A", framed("x"), {{"x-big", std::string(20'000, 'x')}})) == 8);
  CHECK(c.status_of(c.client.start("A", std::string{"\0\1\0\0\1", 5}, {}, true)) == 8);
  CHECK(c.status_of(c.client.start("A", framed("x", 1))) == 12);
  CHECK(c.status_of(c.client.start("A", framed("xyz").substr(0, 6))) == 13);
  const auto not_grpc = c.client.start("A", framed("x"), {{"content-type", "text/plain"}});
  CHECK(c.status_of(not_grpc) == 3);
  CHECK(c.client.calls.at(not_grpc).headers.at(":status") == "415");
  CHECK(c.messages.empty());
  c.client.start("A", framed("x"));
  c.exchange();
  CHECK(c.messages.size() == 1);
}

TEST_CASE("http2_transport: long messages take turns, and all arrive") {
  connection c;
  const auto message = framed(std::string(arriving_bytes_max / 5, 'x'));
  for (int i = 0; i < 8; ++i)
    c.client.start("A", message);
  while (c.exchange_once())
    CHECK(c.bytes_sent < (c.messages.size() + 4) * message.size() + 1'000'000);
  CHECK(c.messages.size() == 8);
}

TEST_CASE("http2_transport: calls beyond the limit of streams wait") {
  connection c;
  c.exchange();
  for (std::uint32_t i = 0; i < streams_max + 5; ++i)
    c.client.start("A", framed("x"));
  c.exchange();
  REQUIRE(c.messages.size() == streams_max);
  c.server.finish(c.messages.front().stream);
  c.exchange();
  CHECK(c.messages.size() == streams_max + 1);
}

TEST_CASE("http2_transport: a flood of cancelled calls ends the connection") {
  connection c;
  for (std::uint32_t i = 0; i <= resets_max && !c.server.is_over(); ++i) {
    const auto id = c.client.start("A", framed("x"));
    c.exchange();
    c.client.cancel(id);
    c.exchange();
    REQUIRE_FALSE(c.server.is_open(id));
    REQUIRE((i > resets_max / 4 || !c.server.is_over()));
  }
  CHECK(c.server.is_over());
}

TEST_CASE("http2_transport: expired sends and acknowledgements do not end the connection") {
  for (const std::string method : {"SendMessage", "AckMessage", "ReceiveMessage"}) {
    connection c;
    for (std::uint32_t i = 0; i < 2 * resets_max && !c.server.is_over(); ++i) {
      const auto id = c.client.start(method, framed("x"), {{"grpc-timeout", "3S"}});
      c.exchange();
      c.client.cancel(id);
      c.exchange();
    }
    CHECK(c.server.is_over() == (method == "ReceiveMessage"));
  }
}

TEST_CASE("http2_transport: a client that does not read is disconnected") {
  connection c{false};
  const auto id = c.client.start("A", framed("x"));
  c.exchange();
  while (c.server.add_message(id, message_bytes_max / 2) != nullptr)
    c.exchange();
  CHECK(c.server.unsent_bytes() <= unsent_bytes_max);
  CHECK(c.server.problem().starts_with("it is not reading"));
}

TEST_CASE("http2_transport: HTTP/1 ends the connection") {
  http2_transport server;
  CHECK(server.receive("POST / HTTP/1.1\r\nHost: proxy\r\n\r\n", {}).empty());
  CHECK(server.is_over());
}

} // namespace http2_transport_test
