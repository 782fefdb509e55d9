#include <doctest/doctest.h>

#include "actors/broker/store/pull_reading.hpp"
#include "actors/broker/store/tier/tier_cache.hpp"
#include "actors/broker/store/tier/tier_reading.hpp"
#include "messages/codec/java_hash.hpp"
#include "support/tier_stage.hpp"

namespace store_view_search_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

texts bodies_of(const caf::expected<found_messages>& found) {
  REQUIRE(found);
  texts result;
  for_each_record(found->records.span(),
                  [&](const record_view& one) { result.emplace_back(one.body); });
  return result;
}

TEST_CASE_FIXTURE(tier_stage, "tier: each message is found by time, id and key") {
  auto receipts = put_numbered(0, 200);
  age_out();
  std::ranges::copy(put_numbered(200, 260), std::back_inserter(receipts));
  upload();
  const auto view = store->view();
  CHECK(view->bounds({{"orders"}, {0}}).min_timestamp == receipts[0].store_timestamp);
  for (int i = 0; const auto& one : receipts) {
    CAPTURE(i);
    for (const auto boundary : {time_boundary::lower, time_boundary::upper})
      CHECK(across_tier<queue_offset>([&](auto& tier) {
              return view->search({{"orders"}, {0}, one.store_timestamp, boundary}, tier);
            })->value
            == i);
    const auto body = numbered(i, i + 1);
    const auto by_id = [&](log_position at) {
      return across_tier<found_messages>([&](auto& tier) { return view->view_message(at, &tier); });
    };
    CHECK(bodies_of(by_id(one.first_position)) == body);
    CHECK(code_of(by_id(one.first_position + 1).error()) == errc::message_not_found);
    CHECK(bodies_of(across_tier<found_messages>([&](auto& tier) {
            return view->query({{"orders"}, std::to_string(i)}, &tier);
          }))
          == body);
    ++i;
  }
}

TEST_CASE_FIXTURE(tier_stage,
                  "tier: a key query has the newest messages, and none of a deleted topic") {
  for (const auto& body : numbered(0, 40)) {
    put("orders", body, "KEYS\1same\2");
    age_out();
  }
  put("orders", "body 40", "KEYS\1same\2");
  const auto find = [this](const query_messages& query) {
    return across_tier<found_messages>(
      [&](auto& tier) { return store->view()->query(query, &tier); });
  };
  bucket->fails = [] { return true; };
  CHECK(code_of(find({{"orders"}, "id-body 0"}).error()) == errc::service_not_available);
  CHECK(bodies_of(find({{"orders"}, "same"})) == numbered(40, 41));
  CHECK(reports("cannot be read"));
  CHECK(bodies_of(find({{"orders"}, "id-body 40"})) == numbered(40, 41));
  bucket->fails = [] { return false; };
  CHECK(bodies_of(find({{"orders"}, "same", 20})) == numbered(21, 41));
  CHECK(bodies_of(find({{"orders"}, "same", 64, now - 9 * day_ms, now - day_ms}))
        == numbered(38, 40));
  REQUIRE(store->remove_topic({"orders"}));
  put("orders", "new", "KEYS\1same\2");
  age_out();
  CHECK(bodies_of(find({{"orders"}, "same"})) == texts{"new"});
}

TEST_CASE_FIXTURE(tier_stage, "tier: pulls filter, read ahead, and refuse corrupt objects") {
  send(batch_of("orders", 0, {"other"}, "unpaid"));
  put_numbered(1, 40);
  age_out();
  const auto filtered = pull("orders", 0, 0, {{java_hash("unpaid")}});
  CHECK(filtered->count == 1);
  CHECK(filtered->next.value > 1);
  for (auto& [name, contents] : bucket->objects)
    contents = byte_block{byte_block::bytes(contents.size())};
  CHECK(replay().size() == 40);
  restart();
  CHECK(code_of(pull("orders", 0).error()) == errc::service_not_available);
}

TEST_CASE_FIXTURE(tier_stage, "tier: the cache stays within its size, and a read can time out") {
  config.tiered_store_cache_bytes = 40'000;
  put_numbered(0, 400);
  age_out();
  restart();
  std::vector<errc> results;
  const auto id = cache->run<found_messages>(
    [this](auto& tier) { return store->view()->view_message({0}, &tier); },
    [&](const auto& found) { results.push_back(found ? errc::none : code_of(found.error())); });
  cache->give_up(id, tier_cache::impatience::failure);
  CHECK(replay() == numbered(0, 400));
  CHECK(results == std::vector{errc::service_not_available});
  CHECK(store->tier().cache_bytes > 0);
  CHECK(store->tier().cache_bytes <= 40'000);
}

TEST_CASE_FIXTURE(tier_stage, "L17 look-up: only a position that a queue lists has a message") {
  constexpr std::int64_t body_at = 88, crc_at = 8;
  const auto first = put("orders", "first");
  std::set<log_position> stored{first.first_position};
  // Bodies that are records of their own position: with each kind of offset, and a wrong CRC.
  for (const std::int64_t offset : {0, 1, 2, -1, 1'000})
    for (const std::uint8_t crc_error : {0, 1}) {
      std::vector<std::uint8_t> inner;
      encode_draft(inner, {.topic = "orders", .body = "forged", .properties = {}});
      stamp_record(inner, {{0}, {offset}, store->end() + body_at, first.store_timestamp, 1, 1});
      inner[crc_at + 3] ^= crc_error;
      stored.insert(put("orders", {inner.begin(), inner.end()}).first_position);
    }
  const auto view = store->view();
  for (log_position at; at < store->end(); at = at + 1) {
    CAPTURE(at.value);
    const auto found = view->view_message(at);
    REQUIRE(static_cast<bool>(found) == stored.contains(at));
    if (!found) REQUIRE(code_of(found.error()) == errc::message_not_found);
  }
  CHECK(view->damage().empty());
}

} // namespace store_view_search_test
