#include <doctest/doctest.h>

#include "messages/address_pattern.hpp"
#include "messages/codec/message_id.hpp"

namespace address_pattern_test {

using namespace cafmq;

namespace {

std::uint32_t address(const char* text) {
  std::uint32_t result = 0;
  REQUIRE(parse_ipv4(text, result));
  return result;
}

} // namespace

TEST_CASE("address_pattern: RocketMQ's forms, and networks") {
  const auto one = address("192.168.7.20");
  for (const auto* list : {"*", "192.168.7.20", "192.168.*.*", "*.*.*.*", "192.168.7.1-20",
                           "192.168.{6,7}.20", "192.168.0.0/16", "0.0.0.0/0", "192.168.7.20/32",
                           "10.0.0.1,192.168.7.20", "10.0.0.1;192.168.{1,7}.*"}) {
    CHECK_MESSAGE(names_address(list, one), list);
    CHECK_MESSAGE(is_address_list(list), list);
  }
  for (const auto* list :
       {"", "192.168.7.21", "192.168.7.1-19", "192.168.{6,8}.20", "10.0.0.0/8", "192.168.8.*"})
    CHECK_MESSAGE(!names_address(list, one), list);
}

TEST_CASE("address_pattern: what is none names nobody") {
  for (const auto* list : {"192.168.7", "192.168.7.20.1", "192.168.7.x", "192.168.7.300",
                           "192.168.7.20/33", "/8", "{1", "1-2", "host", "10.0.0.1 ,*x"}) {
    CHECK_MESSAGE(!is_address_list(list), list);
    CHECK_MESSAGE(!names_address(list, address("192.168.7.20")), list);
  }
}

TEST_CASE("address_pattern: IPv6 in RocketMQ's forms, and blanks around parts") {
  const auto one = *ip_address::parse("fd00::5:1f");
  CHECK(one.text() == "fd00::5:1f");
  for (const auto* list :
       {"FD00:0:0:0:0:0:0005:001F", "fd00::5:*", "fd00::1-a:*", "fd00::5:{1, 1f}", "fd00::/8",
        "fd00::5:10/124", "*.*.*.*", "10.0.0.1 , fd00::5:1f "})
    CHECK_MESSAGE(names_address(list, one), list);
  for (const auto* list : {"fd00::5:20", "fd00::6:*", "fd00::5:0/124", "0.0.0.0/0", "0.5.0.31"}) {
    CHECK_MESSAGE(is_address_list(list), list);
    CHECK_MESSAGE(!names_address(list, one), list);
  }
  for (const auto* list : {"fd00:::1", "fd00::5::*", "fd00:*", "fd00::/129", "fd00::g"})
    CHECK_MESSAGE(!is_address_list(list), list);
  CHECK(names_address("10.0.0.0/8", *ip_address::parse("::ffff:10.1.2.3")));
  CHECK(names_address("::ffff:10.1.2.3", address("10.1.2.3")));
  CHECK_FALSE(names_address("::/0", address("10.1.2.3")));
}

} // namespace address_pattern_test
