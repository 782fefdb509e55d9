#include <doctest/doctest.h>

#include "actors/rules/same_write.hpp"
#include "messages/codec/delayed_records.hpp"
#include "support/keyed_sends.hpp"

namespace cafmq::same_write_test {

using test::first_draft_of, test::keyed_batch, test::one_property;

TEST_CASE("D13: an SDK's retry differs only in what an attempt or a broker sets") {
  const auto own = one_property("color", "red") + one_property(property::deliver_at, "5000");
  const auto first =
    keyed_batch({{"id", {}, "body", own + one_property("BORN_TIMESTAMP", "1"), 1}});
  const auto is_retry = [&](const test::keyed_message& sent, std::string_view topic = "orders") {
    return is_same_sdk_send(first_draft_of(first), first_draft_of(keyed_batch({sent}, {}, topic)));
  };
  CHECK(is_retry({"id", {}, "body", one_property("BORN_TIMESTAMP", "2") + own, 2}));
  CHECK_FALSE(is_retry({"id", {}, "body", own}, "bills"));
  CHECK_FALSE(is_retry({"other id", {}, "body", own}));
  CHECK_FALSE(is_retry({"id", {}, "other body", own}));
  CHECK_FALSE(is_retry({"id", {}, "body", own + one_property("size", "4")}));
  CHECK_FALSE(is_retry(
    {"id", {}, "body", one_property("color", "red") + one_property(property::deliver_at, "6000")}));

  const auto timer = *put_off(first_draft_of(first), {2}, 5'000);
  const auto overdue = at_once(first_draft_of(first));
  CHECK(is_same_sdk_send(check_record(timer).record, check_record(overdue).record));
}

} // namespace cafmq::same_write_test
