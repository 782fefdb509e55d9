#include <doctest/doctest.h>

#include "actors/broker/store/indexes/earlier_send.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/transactions.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace earlier_send_test {

using namespace cafmq;

namespace {

/// Messages with these unique keys, as a client sends them again.
local_send repeated_batch(int queue, const std::vector<std::string>& unique_keys,
                          std::string_view topic = "orders") {
  byte_block::bytes drafts;
  for (const auto& key : unique_keys) {
    std::string properties;
    append_property(properties, property::unique_key, key);
    const auto body = "body of " + key;
    draft d;
    d.topic = topic;
    d.born_timestamp = 1'700'000'000'000;
    d.body = body;
    d.properties = properties;
    encode_draft(drafts, d);
  }
  local_send batch;
  batch.topic.value = topic;
  batch.queue = {queue};
  batch.count = static_cast<std::int32_t>(unique_keys.size());
  batch.drafts = byte_block{std::move(drafts)};
  batch.repeated = true;
  return batch;
}

} // namespace

TEST_CASE("D13: a batch that an earlier attempt has stored is found, and nothing else is") {
  for (const bool indexed : {true, false}) {
    CAPTURE(indexed);
    test::store_stage<memory_directory> s;
    s.config.message_index_enable = indexed;
    s.open();
    const auto one = s.send(repeated_batch(0, {"a"}));
    const auto many = s.send(repeated_batch(0, {"b", "c", "d"}));
    for (int i = 0; i < 100; ++i)
      s.send(repeated_batch(i % 2, {"later " + std::to_string(i)}));
    const auto check_found = [&](const send_receipt& stored, const local_send& again) {
      const auto found = s.store->find_earlier(again);
      REQUIRE(found);
      CHECK(found->receipt.first_offset == stored.first_offset);
      CHECK(found->receipt.first_position == stored.first_position);
      CHECK(found->receipt.store_timestamp == stored.store_timestamp);
      CHECK(found->stored_bytes == again.drafts.size());
    };
    check_found(one, repeated_batch(0, {"a"}));
    check_found(many, repeated_batch(0, {"b", "c", "d"}));
    for (const auto& other :
         {repeated_batch(0, {"e"}), repeated_batch(1, {"a"}), repeated_batch(0, {"b", "d"}),
          repeated_batch(0, {"b", "c", "d", "e"})})
      CHECK_FALSE(s.store->find_earlier(other));
    s.open(); // a crash
    check_found(many, repeated_batch(0, {"b", "c", "d"}));
    REQUIRE(s.store->remove_topic({"orders"}));
    CHECK_FALSE(s.store->find_earlier(repeated_batch(0, {"a"})));
    s.send(repeated_batch(0, {"new"}));
    CHECK_FALSE(s.store->find_earlier(repeated_batch(0, {"a"})));
  }
}

TEST_CASE("D13: a repetition waits for the replicas of the stored record, whatever its own size") {
  test::store_stage<memory_directory> s;
  s.send(repeated_batch(0, {"a"}));
  auto again = repeated_batch(0, {"a"});
  const auto first = check_record(again.drafts.span()).record;
  std::string properties{first.properties};
  append_property(properties, "ADDED_BY_A_BROKER", "12345");
  std::vector<std::uint8_t> longer;
  encode_copy(longer, first, first.topic, properties);
  again.drafts = byte_block{std::move(longer)};
  const auto found = s.store->find_earlier(again);
  REQUIRE(found);
  CHECK(found->end == s.store->end());
}

TEST_CASE("D13: a record that is listed as damaged is stored again, whatever its checksum") {
  test::store_stage<memory_directory> s;
  const auto first = s.send(repeated_batch(0, {"a"}));
  s.store->damage().add({first.first_position, s.store->end()});
  CHECK_FALSE(s.store->find_earlier(repeated_batch(0, {"a"})));
}

TEST_CASE("D13: a message that waited in a broker for hours is found, too") {
  test::store_stage<memory_directory> s;
  const auto delivered = s.send(repeated_batch(0, {"a"}));
  s.now += 5 * 3'600'000; // the broker was away
  s.send(repeated_batch(0, {"b"}));
  const auto found = s.store->find_earlier(repeated_batch(0, {"a"}));
  REQUIRE(found);
  CHECK(found->receipt.first_offset == delivered.first_offset);
}

TEST_CASE("T2: a delivery is found although the clock of its master was days behind") {
  test::store_stage<memory_directory> s;
  auto delivery = repeated_batch(0, {"a"});
  delivery.was_accepted = true;
  s.now = 1'699'000'000'000;
  s.send(delivery);
  s.now = 1'700'000'001'000;
  s.send(repeated_batch(0, {"b"}));
  CHECK(s.store->find_earlier(delivery));
}

TEST_CASE("D13: a batch that a crash has torn is completed, while nothing came behind it") {
  test::store_stage<memory_directory> s;
  s.send(repeated_batch(0, {"before"}));
  const auto begun = s.send(repeated_batch(0, {"a", "b"})); // all that is left of four messages
  const auto whole = repeated_batch(0, {"a", "b", "c", "d"});
  const auto found = s.store->find_earlier(whole);
  REQUIRE(found);
  CHECK(found->receipt.first_offset == begun.first_offset);
  const auto rest = rest_of(whole, found->stored_bytes);
  CHECK(rest.count == 2);
  const auto completed = s.send(rest);
  CHECK(completed.first_offset == begun.first_offset + 2);
  CHECK(s.bodies("orders", 0, begun.first_offset.value)
        == std::vector<std::string>{"body of a", "body of b", "body of c", "body of d"});
  CHECK(s.store->find_earlier(whole)->stored_bytes == whole.drafts.size());

  s.send(repeated_batch(0, {"x"}));
  s.send(repeated_batch(1, {"behind it"}));
  CHECK_FALSE(s.store->find_earlier(repeated_batch(0, {"x", "y"})));
}

TEST_CASE("earlier_send: another write with the same unique key is not a repetition") {
  test::store_stage<memory_directory> s;
  s.open();
  const auto batch = repeated_batch(0, {"a"});
  const auto stored = s.send(batch);
  const auto is_found_after = [&](void (*change)(record_view&)) {
    auto record = check_record(batch.drafts.span()).record;
    change(record);
    byte_block::bytes drafts;
    encode_copy(drafts, record, record.topic, record.properties);
    auto other = batch;
    other.drafts = byte_block{std::move(drafts)};
    return s.store->find_earlier(other).has_value();
  };
  CHECK(is_found_after([](record_view&) {}));
  CHECK_FALSE(is_found_after([](record_view& one) { one.body = "another body"; }));
  CHECK_FALSE(is_found_after([](record_view& one) { ++one.born_timestamp; }));
  CHECK_FALSE(is_found_after([](record_view& one) { ++one.flag; }));
  auto later_delivery = batch;
  later_delivery.not_before = stored.first_position + 1;
  CHECK_FALSE(s.store->find_earlier(later_delivery));
}

TEST_CASE("D24: a transaction or timer is stored again if its later copy may be damaged") {
  for (const std::string_view topic : {half_topic, timer_topic, std::string_view{"orders"}}) {
    CAPTURE(topic);
    test::store_stage<test::faulty_directory> s;
    s.send(repeated_batch(0, {"before"}, topic));
    const auto damaged = s.send(repeated_batch(1, {"damaged"}));
    s.send(repeated_batch(0, {"behind"}, topic));
    auto before = repeated_batch(0, {"before"}, topic);
    REQUIRE(s.store->find_earlier(before));
    s.store.reset();
    s.directory.flip_bit("commitlog/00000000000000000000", damaged.first_position.value + 89, 0);
    s.open();
    CHECK(s.store->find_earlier(before).has_value() == (topic == "orders"));
    CHECK(s.store->find_earlier(repeated_batch(0, {"behind"}, topic)));
    before.was_accepted = true; // the broker's own repetition
    CHECK(s.store->find_earlier(before));
  }
}

} // namespace earlier_send_test
