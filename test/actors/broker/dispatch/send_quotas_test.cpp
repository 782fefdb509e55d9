#include <doctest/doctest.h>

#include "actors/broker/dispatch/send_quotas.hpp"
#include "messages/errors.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"

namespace send_quotas_test {

using namespace cafmq;
using namespace std::chrono_literals;

struct quota_fixture {
  broker_config config;
  send_quotas quotas;
  send_quotas::time_point now{};

  /// Of 100 sends at one moment.
  int admitted(const send_cost& cost) {
    quotas.configure(config);
    int count = 0;
    for (; count < 100 && !quotas.check(cost, now); ++count)
      quotas.charge(cost, now);
    return count;
  }
};

TEST_CASE_FIXTURE(quota_fixture, "send_quotas: a bucket holds one second of its rate") {
  CHECK(admitted({"orders", "", 1, 100}) == 100);
  config.topic_message_quota = "orders:10";
  CHECK(admitted({"orders", "", 1, 100}) == 10);
  CHECK(admitted({"bills", "", 1, 100}) == 100);
  now += 500ms;
  CHECK(admitted({"orders", "", 1, 100}) == 5);
  now += 1h;
  CHECK(admitted({"orders", "", 1, 100}) == 10);
  const auto refusal = quotas.check({"orders", "", 1, 100}, now);
  CHECK(code_of(refusal) == errc::system_busy);
  CHECK(is_quota_error(refusal));
  CHECK(sentence(refusal).find("topicMessageQuota") != std::string::npos);
  CHECK_FALSE(is_quota_error(make_error(errc::system_busy)));
}

TEST_CASE_FIXTURE(quota_fixture, "send_quotas: a large send overdraws, and the average holds") {
  config.topic_byte_quota = "*:1000";
  CHECK(admitted({"orders", "", 1, 5'000}) == 1);
  now += 4s;
  CHECK(admitted({"orders", "", 1, 1}) == 0);
  now += 1ms;
  CHECK(admitted({"orders", "", 1, 5'000}) == 1);
}

TEST_CASE_FIXTURE(quota_fixture, "send_quotas: each user has a bucket for all topics") {
  config.user_message_quota = "*:10;importer:0";
  CHECK(admitted({"orders", "ann", 2, 1}) == 5);
  CHECK(admitted({"bills", "ann", 1, 1}) == 0);
  CHECK(admitted({"orders", "bob", 1, 1}) == 10);
  CHECK(admitted({"orders", "importer", 1, 1}) == 100);
  CHECK(admitted({"orders", "", 1, 1}) == 100);
  config.user_message_quota.clear();
  CHECK(admitted({"orders", "ann", 1, 1}) == 100);
}

} // namespace send_quotas_test
