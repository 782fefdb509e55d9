#include <doctest/doctest.h>

#include "messages/admin/setting_changes.hpp"
#include "messages/operations.hpp"
#include "support/producing_stage.hpp"

namespace cafmq::test::quotas_test {

using namespace std::chrono_literals;

bool set_live(producing_stage& s, const std::string& assignment) {
  return static_cast<bool>(s.ask<settings_changed>(change_settings{{assignment}, {}}));
}

errc send_as(producing_stage& s, std::string_view user, bool repeated = false) {
  byte_block::bytes drafts;
  encode_draft(drafts, {.topic = "orders", .body = "body", .properties = {}});
  send_batch batch;
  batch.topic.value = "orders";
  batch.drafts = byte_block{std::move(drafts)};
  batch.repeated = repeated;
  batch.user = user;
  const auto receipt = s.system.ask<send_receipt>(s.broker("a"), batch);
  return receipt ? errc::none : code_of(receipt.error());
}

TEST_CASE("quotas: a producer slows down to its topic's quota, and no send fails") {
  producing_stage s;
  REQUIRE(set_live(s, "topicMessageQuota=orders:100"));
  message keyed{{"orders"}, {}};
  keyed.set(property::sharding_key, "customer 7");
  s.send_async(2'000, keyed);
  s.system.advance(10s);
  CHECK(s.ended->stored.size() > 900);
  CHECK(s.ended->stored.size() < 1'200);
  s.system.advance(15s);
  CHECK(s.ended->failed.empty());
  CHECK(s.bodies() == producing_stage::numbers_below(2'000));
}

TEST_CASE("quotas: a user over the quota is refused until it is lifted, and others are not") {
  producing_stage s;
  CHECK_FALSE(set_live(s, "userMessageQuota=ann"));
  REQUIRE(set_live(s, "userMessageQuota=*:1"));
  CHECK(send_as(s, "ann") == errc::none);
  CHECK(send_as(s, "ann") == errc::system_busy);
  CHECK(send_as(s, "bob") == errc::none);
  CHECK(s.bodies().size() == 2);
  CHECK(send_as(s, "ann", true) == errc::none);
  REQUIRE(set_live(s, "userMessageQuota=*:1;ann:0"));
  CHECK(send_as(s, "ann") == errc::none);
}

} // namespace cafmq::test::quotas_test
