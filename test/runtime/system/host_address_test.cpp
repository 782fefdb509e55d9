#include <doctest/doctest.h>

#include "runtime/system/host_address.hpp"

TEST_CASE("host_address: message ids get the IPv4 address of a host, if it has one") {
  CHECK(cafmq::ipv4_of_host("10.0.0.7") == "10.0.0.7");
  CHECK(cafmq::ipv4_of_host("localhost") == "127.0.0.1");
  CHECK(cafmq::ipv4_of_host("[fd00::7]").starts_with("24"));
  CHECK(cafmq::ipv4_of_host("[fd00::7]") != cafmq::ipv4_of_host("[fd00::8]"));
}
