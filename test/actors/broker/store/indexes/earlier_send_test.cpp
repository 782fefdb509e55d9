#include <doctest/doctest.h>

#include "actors/broker/store/indexes/earlier_send.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/transactions.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/faulty_directory.hpp"
#include "support/keyed_sends.hpp"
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

using offsets = std::vector<std::int64_t>;

/// The offset of each message's first copy, or -1; none if all are new.
template <class Stage>
offsets copies_in(const Stage& s, const local_send& batch) {
  const auto found = find_earlier_send(*s.store->contents(), batch, s.now);
  REQUIRE_FALSE(found.conflict);
  if (!found.messages.empty()) CHECK(may_have_earlier_send(*s.store->contents(), batch, s.now));
  offsets result;
  for (const auto& one : found.messages)
    result.push_back(one.first.repeat == repeat_kind::none ? -1 : one.first.offset.value);
  return result;
}

template <class Stage>
bool is_found(const Stage& s, const local_send& batch) {
  return !copies_in(s, batch).empty();
}

/// A first attempt, which only the key index finds.
local_send first_batch(int queue, const std::vector<std::string>& unique_keys,
                       std::string_view topic = "orders") {
  auto batch = repeated_batch(queue, unique_keys, topic);
  batch.repeated = false;
  return batch;
}

local_send sdk_batch(const std::vector<test::keyed_message>& messages, std::int32_t sender = 7) {
  auto batch = test::keyed_batch(messages, {});
  batch.sender_code = sender;
  return batch;
}

} // namespace

TEST_CASE("D13: a batch that an earlier attempt has stored is found, and nothing else is") {
  for (const bool indexed : {true, false}) {
    CAPTURE(indexed);
    test::store_stage<memory_directory> s;
    s.config.message_index_enable = indexed;
    s.open();
    const auto one = s.send(first_batch(0, {"a"}));
    const auto many = s.send(first_batch(0, {"b", "c", "d"}));
    for (int i = 0; i < 100; ++i)
      s.send(first_batch(i % 2, {"later " + std::to_string(i)}));
    const auto check_found = [&](const send_receipt& stored, const local_send& again) {
      const auto found = find_earlier_send(*s.store->contents(), again, s.now).messages;
      REQUIRE(std::ssize(found) == again.count);
      CHECK(found[0].first.position == stored.first_position);
      CHECK(found[0].first.store_timestamp == stored.store_timestamp);
      for (int i = 0; const auto& each : found) {
        CHECK(each.first.repeat == repeat_kind::retry);
        CHECK(each.first.offset == stored.first_offset + i++);
      }
    };
    check_found(one, repeated_batch(0, {"a"}));
    check_found(many, repeated_batch(0, {"b", "c", "d"}));
    CHECK_FALSE(is_found(s, repeated_batch(0, {"e"})));
    CHECK_FALSE(is_found(s, repeated_batch(1, {"a"})));
    CHECK(copies_in(s, repeated_batch(0, {"b", "d"})) == offsets{1, 3});
    CHECK(copies_in(s, repeated_batch(0, {"b", "c", "d", "e"})) == offsets{1, 2, 3, -1});
    CHECK(copies_in(s, repeated_batch(0, {"a", "a"})) == offsets{0, -1}); // both were meant
    s.open();                                                             // a crash
    check_found(many, repeated_batch(0, {"b", "c", "d"}));
    REQUIRE(s.store->remove_topic({"orders"}));
    CHECK_FALSE(is_found(s, repeated_batch(0, {"a"})));
    s.send(first_batch(0, {"new"}));
    CHECK_FALSE(is_found(s, repeated_batch(0, {"a"})));
  }
}

TEST_CASE("D13: a repetition waits for the replicas of the stored record, whatever its own size") {
  test::store_stage<memory_directory> s;
  s.send(first_batch(0, {"a"}));
  auto again = repeated_batch(0, {"a"});
  const auto first = check_record(again.drafts.span()).record;
  std::string properties{first.properties};
  append_property(properties, "ADDED_BY_A_BROKER", "12345");
  std::vector<std::uint8_t> longer;
  encode_copy(longer, first, first.topic, properties);
  again.drafts = byte_block{std::move(longer)};
  CHECK(find_earlier_send(*s.store->contents(), again, s.now).end == s.store->end());
}

TEST_CASE("D13: a record that is listed as damaged is stored again, whatever its checksum") {
  test::store_stage<memory_directory> s;
  const auto first = s.send(first_batch(0, {"a"}));
  s.store->damage().add({first.first_position, s.store->end()});
  CHECK_FALSE(is_found(s, repeated_batch(0, {"a"})));
}

TEST_CASE("D13: a message that waited in a broker for hours is found, too") {
  test::store_stage<memory_directory> s;
  const auto delivered = s.send(first_batch(0, {"a"}));
  s.now += 5 * 3'600'000; // the broker was away
  s.send(first_batch(0, {"b"}));
  CHECK(copies_in(s, repeated_batch(0, {"a"})) == offsets{delivered.first_offset.value});
}

TEST_CASE("T2: a delivery is found although the clock of its master was days behind") {
  test::store_stage<memory_directory> s;
  auto delivery = repeated_batch(0, {"a"});
  delivery.was_accepted = true;
  s.now = 1'699'000'000'000;
  s.send(delivery);
  s.now = 1'700'000'001'000;
  s.send(first_batch(0, {"b"}));
  CHECK(is_found(s, delivery));
}

TEST_CASE("D13: a batch that a crash has torn is completed, whatever came behind it") {
  test::store_stage<memory_directory> s;
  s.send(first_batch(0, {"before"}));
  s.send(first_batch(0, {"a", "b"})); // all that is left of four messages
  s.send(first_batch(0, {"behind it"}));
  const auto whole = repeated_batch(0, {"a", "b", "c", "d"});
  CHECK(copies_in(s, whole) == offsets{1, 2, -1, -1});
  s.send(repeated_batch(0, {"c", "d"}));
  CHECK(copies_in(s, whole) == offsets{1, 2, 4, 5});
}

TEST_CASE("D13: a first attempt that arrives after its repeat is found, also after a crash") {
  test::store_stage<memory_directory> s;
  s.send(first_batch(0, {"a"}));
  CHECK_FALSE(may_have_earlier_send(*s.store->contents(), first_batch(0, {"a"}), s.now));
  s.send(repeated_batch(0, {"c"}));
  s.open();
  CHECK(copies_in(s, first_batch(0, {"b", "c"})) == offsets{-1, 1});
  CHECK_FALSE(is_found(s, first_batch(0, {"a"})));
}

TEST_CASE("D13: the retry of an SDK is found in any queue, and no other client's send is") {
  for (const bool indexed : {true, false}) {
    test::store_stage<memory_directory> s;
    s.config.message_index_enable = indexed;
    s.open();
    s.send(sdk_batch({{"a"}, {"b"}}));
    s.open();
    auto retry = sdk_batch({{.id = "b", .born = s.now + 3'000}, {"c"}, {"b"}});
    retry.queue = {3};
    CHECK(copies_in(s, retry) == offsets{1, -1, 1});
    CHECK_FALSE(is_found(s, sdk_batch({{"a"}}, 8)));
    CHECK_FALSE(is_found(s, sdk_batch({{"a"}}, 0)));
    CHECK_FALSE(is_found(s, sdk_batch({{"a", {}, "another body"}})));
    s.now += 600'000; // it was held up on its way
    s.store->repeats().expire(s.now);
    CHECK(is_found(s, sdk_batch({{"a"}})) == indexed);
  }
}

TEST_CASE("earlier_send: a key is found in the log and in its own batch, and keeps its body") {
  using test::keyed_batch;
  test::store_stage<memory_directory> s;
  const auto find = [&](const local_send& batch) {
    CHECK(may_have_earlier_send(*s.store->contents(), batch, s.now));
    return find_earlier_send(*s.store->contents(), batch, s.now);
  };
  s.send(keyed_batch({{"1", "a"}}));
  CHECK_FALSE(may_have_earlier_send(*s.store->contents(), keyed_batch({{"1", "b"}, {"2"}}), s.now));
  const auto found = find(keyed_batch({{"2", "b"}, {"3", "a"}, {"4", "b"}})).messages;
  REQUIRE(found.size() == 3);
  CHECK(found[0].is_to_be_stored());
  CHECK(found[1].first.repeat == repeat_kind::same_key);
  CHECK(found[1].first.first_id == "1");
  CHECK(found[2].twin == 0u);
  CHECK(found[2].first.first_id == "2");
  auto retried = keyed_batch({{"2", "b"}, {"3", "b"}, {"3", "b"}});
  retried.sender_code = 7;
  CHECK(find(retried).messages.at(2).first.first_id == "2");
  for (auto batch :
       {keyed_batch({{"2", "a", "other"}}), keyed_batch({{"2", "b"}, {"3", "b", "other"}})}) {
    CHECK(reason_of(find(batch).conflict) == error_reason::key_conflict);
    batch.was_accepted = true; // a commit cannot be refused, and was meant
    CHECK_FALSE(is_found(s, batch));
  }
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
    return is_found(s, other);
  };
  CHECK(is_found_after([](record_view&) {}));
  CHECK_FALSE(is_found_after([](record_view& one) { one.body = "another body"; }));
  CHECK_FALSE(is_found_after([](record_view& one) { ++one.born_timestamp; }));
  CHECK_FALSE(is_found_after([](record_view& one) { ++one.flag; }));
  auto later_delivery = batch;
  later_delivery.not_before = stored.first_position + 1;
  CHECK_FALSE(is_found(s, later_delivery));
}

TEST_CASE("D24: a transaction or timer is stored again if its later copy may be damaged") {
  for (const std::string_view topic : {half_topic, timer_topic, std::string_view{"orders"}}) {
    CAPTURE(topic);
    test::store_stage<test::faulty_directory> s;
    s.send(first_batch(0, {"before"}, topic));
    const auto damaged = s.send(first_batch(1, {"damaged"}));
    s.send(first_batch(0, {"behind"}, topic));
    auto before = repeated_batch(0, {"before"}, topic);
    REQUIRE(is_found(s, before));
    s.store.reset();
    s.directory.flip_bit("commitlog/00000000000000000000", damaged.first_position.value + 89, 0);
    s.open();
    CHECK(is_found(s, before) == (topic == "orders"));
    CHECK(is_found(s, repeated_batch(0, {"behind"}, topic)));
    before.was_accepted = true; // the broker's own repetition
    CHECK(is_found(s, before));
  }
}

} // namespace earlier_send_test
