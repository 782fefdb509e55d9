#include <atomic>
#include <doctest/doctest.h>

#include "runtime/client/producer.hpp"
#include "runtime/node/node.hpp"

namespace throttling_test {

using namespace cafmq;

/// A node with one user, and a client that signs in as that user over the remoting protocol.
struct user_fixture {
  node running;
  client shared;

  explicit user_fixture(const std::string& user_quota)
      : running(settings_with(user_quota)), shared(client_of(running)) {}

  static node_config settings_with(const std::string& user_quota) {
    auto config = embedded_node_config();
    auto broker = config.broker.value_or(broker_config{});
    broker.authentication_enabled = true;
    broker.init_authentication_user = "ann:secret";
    broker.user_message_quota = user_quota;
    config.broker = broker;
    return config;
  }
  static client_config client_of(node& server) {
    client_config config;
    config.namesrv_addr = {server.name_server_address()};
    config.access_key = "ann";
    config.secret_key = "secret";
    return config;
  }

  /// Returns how many were stored.
  int send_async(const message& content, int count) {
    std::atomic<int> stored{0};
    producer shop{shared};
    for (int i = 0; i < count; ++i)
      shop.send_async(content, [&](const result<send_result>& sent) { stored += sent ? 1 : 0; });
    shop.close();
    return stored;
  }
};

TEST_CASE("throttling: a remoting user over its quota gets SYSTEM_BUSY and the reason") {
  user_fixture s{"ann:1"};
  producer shop{s.shared, {.block_when_full = false}};
  const message order{{"orders"}, "a body"};
  auto sent = shop.send(order);
  REQUIRE_MESSAGE(sent, sent.message());
  for (int i = 0; i < 100 && sent; ++i)
    sent = shop.send(order);
  CHECK(sent.code() == errc::system_busy);
  CHECK(sent.message().find("userMessageQuota") != std::string::npos);
}

TEST_CASE("throttling: delayed sends over the remoting protocol wait for the quota") {
  user_fixture s{"ann:200"};
  message order{{"orders"}, "a body"};
  order.set(property::delay_seconds, "3600");
  CHECK(s.send_async(order, 300) == 300);
}

} // namespace throttling_test
