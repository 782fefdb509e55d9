#include <doctest/doctest.h>
#include <random>

#include "runtime/net/peer_policy.hpp"
#include "runtime/net/proxy_header.hpp"

namespace proxy_header_test {

using namespace cafmq;
using namespace std::string_literals;
using enum proxy_header::kind;

namespace {

const std::string signature = "\r\n\r\n\0\r\nQUIT\n"s;
const std::pair<std::string, std::string> samples[] = {
  {"PROXY TCP4 192.0.2.7 10.0.0.1 258 9876\r\n", "192.0.2.7"},
  {"PROXY TCP6 fd00::7 ::1 258 9876\r\n", "fd00::7"},
  {"PROXY UNKNOWN\r\n", "10.0.0.9"},
  {"PROXY TCP4 127.0.0.1 10.0.0.1 258 9876\r\n", "10.0.0.9"},
  {signature + "\x21\x11\0\x0F\xC0\0\2\7\x0A\0\0\1\1\2\0\1\4\0\0"s, "192.0.2.7"},
  {signature + "\x21\x21\0\x24\xFD"s + std::string(31, '\0') + "\1\2\0\1"s, "fd00::"},
  {signature + "\x20\0\0\0"s, "10.0.0.9"}};

} // namespace

TEST_CASE("proxy_header: both versions name the client, however they arrive, and give no trust") {
  node_config config;
  config.trusted_network = true;
  const peer_address balancer{"10.0.0.9", 0x0A000009, 258};
  REQUIRE(peer_policy{config}.refusal_without_certificate(balancer).empty());
  CHECK_FALSE(peer_policy{config}.is_balancer(balancer));
  for (const auto& sample : samples) {
    for (std::size_t size = 0; size < sample.first.size(); ++size)
      CHECK(read_proxy_header(sample.first.substr(0, size)).state == incomplete);
    const auto header = read_proxy_header(sample.first + "PRI");
    CHECK((header.state == complete && header.bytes == sample.first.size()));
    const auto client = peer_behind(balancer, header);
    CHECK(client.host == sample.second);
    CHECK(client.port == 258);
    CHECK_FALSE(peer_policy{config}.refusal_without_certificate(client).empty());
  }
}

TEST_CASE("proxy_header: other protocols have none, and a wrong one is malformed") {
  for (const auto& start : {"PRI"s, "\x16"s, "\0"s})
    CHECK(read_proxy_header(start).state == absent);
  for (const auto& start :
       {"PROXY \r\n"s, "PROXY TCP4 ::1 ::1 1 1\r\n"s, "PROXY TCP4 1.1.1.1 1.1.1.1 65536 1\r\n"s,
        "PROXY TCP4 1.1.1.1 1.1.1.1 1 1 1\r\n"s, "PROXY " + std::string(101, 'x'),
        signature + "\x21\x11\0\0"s, signature + "\x31\0\0\0"s, signature + "\x21\x11\xFF\xFF"s})
    CHECK(read_proxy_header(start).state == malformed);
}

TEST_CASE("proxy_header: a damaged header never takes more bytes than there are") {
  std::mt19937 random{1};
  for (int round = 0; round < 20'000; ++round) {
    auto bytes = samples[random() % std::size(samples)].first;
    bytes[random() % bytes.size()] = static_cast<char>(random());
    bytes.erase(random() % bytes.size(), random() % 3);
    REQUIRE(read_proxy_header(bytes).bytes <= bytes.size());
  }
}

} // namespace proxy_header_test
