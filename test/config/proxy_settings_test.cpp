#include <doctest/doctest.h>

#include "config/config_reader.hpp"

namespace proxy_settings_test {

using texts = std::vector<std::string>;

namespace {

texts faulty_keys(const texts& overrides) {
  texts keys;
  for (const auto& fault : cafmq::override_settings(cafmq::standalone_settings(), overrides).faults)
    keys.push_back(fault.path);
  return keys;
}

} // namespace

TEST_CASE("proxy settings: the proxy has a port of its own, and an address that clients can dial") {
  const texts address{"namesrv.proxyAdvertisedAddress"};
  CHECK(faulty_keys({"proxyListenPort=8080"}).empty());
  CHECK(faulty_keys({"proxyListenPort=9876"}) == texts{"namesrv.proxyListenPort"});
  CHECK(faulty_keys({"proxyAdvertisedAddress=mq:8080"}) == address);
  CHECK(faulty_keys({"proxyListenPort=8080", "proxyAdvertisedAddress=mq"}) == address);
  texts exposed{"proxyListenPort=8080", "trustedNetwork=true", "namesrv.bindAddress=0.0.0.0"};
  CHECK(faulty_keys(exposed) == address);
  exposed.emplace_back("proxyAdvertisedAddress=mq:8080");
  CHECK(faulty_keys(exposed).empty());
}

} // namespace proxy_settings_test
