#include <doctest/doctest.h>

#include "config/quota_list.hpp"

namespace quota_list_test {

using namespace cafmq;

TEST_CASE("quota_list: a name has its own rate, else that of *, else none") {
  const auto rates = quota_list::parse("orders:5000;audit:0;*:1000;a:b:7;").value_or(quota_list{});
  CHECK(rates.rate_of("orders") == 5'000);
  CHECK(rates.rate_of("audit") == 0);
  CHECK(rates.rate_of("other") == 1'000);
  CHECK(rates.rate_of("a:b") == 7);
  CHECK(quota_list::parse("").has_value());
  CHECK(quota_list{}.rate_of("orders") == 0);
}

TEST_CASE("quota_list: a malformed list is a fault that names its key") {
  for (const std::string text : {"5000", "a:", ":5", "a:-1", "a:1.5", "a:5k", "a:1;;b:2",
                                 "a:1; b:2", "a:1;a:2", "a:99999999999999999999"}) {
    CAPTURE(text);
    broker_config broker;
    broker.user_byte_quota = text;
    fault_list faults;
    check_quotas(broker, faults);
    const auto found = faults.take();
    REQUIRE(found.size() == 1);
    CHECK(found[0].path == "broker.userByteQuota");
  }
}

} // namespace quota_list_test
