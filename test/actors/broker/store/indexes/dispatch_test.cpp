#include <doctest/doctest.h>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/store_stage.hpp"

namespace dispatch_test {

using namespace cafmq;
using test::batch_of;

namespace {

std::string properties_of(const property_map& properties) {
  std::string block;
  for (const auto& [name, value] : properties)
    append_property(block, name, value);
  return {block.begin(), block.end()};
}

/// One message with these properties, as a producer sends it.
local_send batch_with(const property_map& properties) {
  const auto block = properties_of(properties);
  draft d;
  d.topic = "orders";
  d.body = "body";
  d.properties = block;
  byte_block::bytes drafts;
  encode_draft(drafts, d);
  auto batch = batch_of("orders", 0, {"replaced"});
  batch.drafts = byte_block{std::move(drafts)};
  return batch;
}

} // namespace

TEST_CASE("dispatch: the tags code of a delayed message is the time when it is due") {
  record_view record;
  record.topic = "SCHEDULE_TOPIC_XXXX";
  record.store_timestamp = 1000;
  auto block = properties_of({{"TAGS", "a"}, {"DELAY", "3"}});
  record.properties = block;
  CHECK(dispatch(record, {}, 0, nullptr).unit.tags_code == 11'000);
  block = properties_of({{"DELAY", "99"}});
  record.properties = block;
  CHECK(dispatch(record, {}, 0, nullptr).unit.tags_code == 1000 + 7'200'000);
  block = properties_of({{"TAGS", "a"}});
  record.properties = block;
  record.topic = "orders";
  CHECK(dispatch(record, {}, 0, nullptr).unit.tags_code == java_hash("a"));
}

TEST_CASE("dispatch: what a transaction has not committed has no place in a queue") {
  record_view record;
  const auto block = properties_of({{"KEYS", "a b"}, {"UNIQ_KEY", "u"}});
  record.properties = block;
  struct {
    std::int32_t flag;
    bool takes_offset;
    std::size_t keys;
  } const cases[] = {{0, true, 3},
                     {sys_flag::transaction_prepared, false, 3},
                     {sys_flag::transaction_commit, true, 3},
                     {sys_flag::transaction_rollback, false, 0}};
  for (const auto& one : cases) {
    CAPTURE(one.flag);
    record.sys_flag = one.flag;
    std::vector<index_key> keys;
    CHECK(dispatch(record, {}, 0, &keys).takes_offset == one.takes_offset);
    CHECK(keys.size() == one.keys);
  }
}

TEST_CASE("message_store: a message that asks for a delay or a transaction is refused by name") {
  test::store_stage<memory_directory> s;
  s.send(batch_with({}));
  const auto end = s.store->end();
  for (const property_map& asks :
       {property_map{{"DELAY", "3"}}, property_map{{"TIMER_DELAY_SEC", "10"}},
        property_map{{"TIMER_DELAY_MS", "10"}}, property_map{{"TIMER_DELIVER_MS", "1800000000000"}},
        property_map{{"TRAN_MSG", "true"}}}) {
    const auto& name = asks.begin()->first;
    CAPTURE(name);
    auto refused = s.try_send(batch_with(asks));
    REQUIRE_FALSE(refused);
    CHECK(code_of(refused.error()) == errc::not_supported);
    CHECK(sentence(refused.error()).find(name) != std::string::npos);
    CHECK_FALSE(s.store->has_burst());
  }
  CHECK(s.store->end() == end);
  // Level 0 means at once.
  CHECK(s.send(batch_with({{"DELAY", "0"}, {"TRAN_MSG", "false"}})).first_offset.value == 1);
}

TEST_CASE("message_store: a refused batch leaves the rest of its burst alone") {
  test::store_stage<memory_directory> s;
  REQUIRE(s.store->append(batch_of("orders", 0, {"a", "b"}), s.now));
  CHECK_FALSE(s.store->append(batch_with({{"KEYS", "k"}, {"DELAY", "1"}}), s.now));
  REQUIRE(s.store->append(batch_of("orders", 0, {"c"}), s.now));
  REQUIRE(s.store->commit());
  s.store->publish(s.now);
  CHECK(s.bodies("orders", 0) == std::vector<std::string>{"a", "b", "c"});
  s.open();
  CHECK(s.bodies("orders", 0) == std::vector<std::string>{"a", "b", "c"});
}

TEST_CASE("message_store: a burst tells its queues in the order in which it reached them") {
  test::store_stage<memory_directory> s;
  const std::vector<int> reached{3, 0, 2, 1};
  for (const int round : {1, 2})
    for (const int queue : reached)
      REQUIRE(s.store->append(batch_of("orders", queue, {std::to_string(round)}), s.now));
  REQUIRE(s.store->commit());
  std::vector<int> told;
  for (const auto& advanced : s.store->publish(s.now)) {
    CHECK(advanced.max.value == 2);
    told.push_back(advanced.queue.id.value);
  }
  CHECK(told == reached);
}

} // namespace dispatch_test
