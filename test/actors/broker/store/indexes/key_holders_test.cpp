#include <doctest/doctest.h>

#include "actors/broker/store/indexes/key_holders.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/half_notes.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/keyed_sends.hpp"
#include "support/store_stage.hpp"

namespace cafmq::key_holders_test {

using namespace std::chrono_literals;
using test::first_draft_of, test::keyed_batch;

struct holding_store : test::store_stage<memory_directory> {
  const local_send message = keyed_batch({{"id", "key"}});

  send_receipt send_as(std::string_view topic, std::vector<std::uint8_t> draft, bool has_key) {
    auto batch = message;
    batch.topic.value = topic;
    batch.drafts = byte_block{std::move(draft)};
    batch.was_accepted = !has_key;
    if (!has_key) batch.key_window = {};
    return send(batch);
  }
  std::size_t holders(wall_time_ms time, std::chrono::seconds window = 60s) {
    return find_key_holders(*store->contents(), {"orders", "key", window, time}).size();
  }
  std::size_t open_halves() {
    return find_open_halves(*store->contents(), {"orders", "key", 60s, now}).size();
  }
};

TEST_CASE_FIXTURE(holding_store, "key_holders: the window is exact, and at most the present one") {
  const auto stored = send(message).store_timestamp;
  CHECK(holders(stored + 59'999) == 1);
  CHECK(holders(stored + 60'000) == 0);
  CHECK(holders(stored + 9'999, 10s) == 1);
  CHECK(holders(stored + 10'000, 10s) == 0);
  CHECK(holders(stored + 60'000, 1h) == 0);
  CHECK(find_key_holders(*store->contents(), {"bills", "key", 60s, now}).empty());
  CHECK(find_key_holders(*store->contents(), {"orders", "id", 60s, now}).empty());
  REQUIRE(store->remove_topic({"orders"}));
  CHECK(holders(now) == 0);
}

TEST_CASE_FIXTURE(holding_store, "key_holders: a recall frees the key of an earlier timer only") {
  const auto timer = *put_off(first_draft_of(message), {0}, now + 30'000);
  send_as(timer_topic, timer, true);
  send_as(timer_topic, recall_of("orders", "other id", now + 40'000, now), false);
  send_as(timer_topic, recall_of("orders", "id", now + 10'000, now), false); // it ends too early
  CHECK(holders(now) == 1);
  send_as(timer_topic, recall_of(check_record(timer).record), false);
  CHECK(holders(now) == 0);
  open();
  CHECK(holders(now) == 0);
  send_as(timer_topic, timer, true);
  CHECK(holders(now) == 1);
}

TEST_CASE_FIXTURE(holding_store, "key_holders: a half message is open until a note names it") {
  const auto half = send_as(half_topic, *half_of(first_draft_of(message), {0}, "producers"), true);
  const auto note = [&](queue_offset ended) {
    std::vector<std::uint8_t> draft;
    encode_note(draft, {{ended, transaction_end::rolled_back}}, {}, now);
    send_as(half_ends_topic, draft, false);
  };
  note(half.first_offset + 1);
  CHECK(open_halves() == 1);
  CHECK(holders(now) == 0);
  note(half.first_offset);
  note(half.first_offset + 2);
  CHECK(open_halves() == 0);
}

} // namespace cafmq::key_holders_test
