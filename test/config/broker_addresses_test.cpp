#include <doctest/doctest.h>

#include "config/broker_addresses.hpp"
#include "config/settings_overlay.hpp"

namespace broker_addresses_test {

using namespace cafmq;

struct address_stage {
  settings file = standalone_settings();
  settings_overlay overlay{file};

  bool update(const std::string& key, const std::string& value) {
    return overlay.change({{live_key_for_apache(key) + "=" + value}}).faults.empty();
  }
  std::string for_clients() const { return client_address_of(overlay.in_force().broker, "node:7"); }
};

TEST_CASE_FIXTURE(address_stage,
                  "broker_addresses: Apache's keys change host and port separately") {
  CHECK(for_clients() == "node:7");
  REQUIRE(update("brokerIP1", "::1"));
  CHECK(for_clients() == "[::1]:7");
  REQUIRE(update("listenPort", "32002"));
  CHECK(for_clients() == "[::1]:32002");
  REQUIRE(update("brokerIP1", "laptop"));
  CHECK(for_clients() == "laptop:32002");
  overlay.change(
    {{live_key_for_apache("listenPort") + "=9", live_key_for_apache("brokerIP1") + "=b"}});
  CHECK(for_clients() == "b:9");
  CHECK(overlay.in_force().broker.listen_port == file.broker.listen_port);
  CHECK(overlay.shared({}).empty());
}

TEST_CASE_FIXTURE(address_stage, "broker_addresses: a malformed address changes nothing") {
  for (const auto* port : {"", "0", "65536", "x", "1:2"})
    CHECK_FALSE(update("listenPort", port));
  for (const auto* address : {"a b", ":1", "::1", "[::1", "a/b", "a:"})
    CHECK_FALSE(update("advertisedHost", address));
  CHECK_FALSE(update("brokerIP1", "10.0.0.1:80"));
  CHECK(for_clients() == "node:7");
}

TEST_CASE_FIXTURE(address_stage, "broker_addresses: a store that moves loses its client address") {
  REQUIRE(update("advertisedHost", "laptop:1"));
  CHECK(settings_overlay{file}.restore(overlay.stored()).changes.size() == 1);
  file.broker.broker_ip1 = "10.0.0.2";
  CHECK(settings_overlay{file}.restore(overlay.stored()).changes.empty());
}

} // namespace broker_addresses_test
