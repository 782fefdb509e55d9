#include <doctest/doctest.h>
#include <random>

#include "messages/codec/compression.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/deduplication.hpp"
#include "support/keyed_sends.hpp"

namespace cafmq::repeat_records_test {

using namespace std::chrono_literals;
using test::first_draft_of, test::keyed_batch;

constexpr wall_time_ms stored_at = 1'700'000'000'000;

repeat_mark read_back(const repeat_mark& mark) {
  record_view record;
  record.sys_flag = flag_bits_of(mark);
  REQUIRE((record.sys_flag & ~sys_flag::repeat_mark_mask) == 0);
  return mark_of(record);
}

std::vector<std::uint8_t> stored(const local_send& batch, log_position position, wall_time_ms time,
                                 std::optional<std::int32_t> mark) {
  std::vector<std::uint8_t> bytes{batch.drafts.span().begin(), batch.drafts.span().end()};
  stamp_record(bytes, {{3}, {17}, position, time, 0x0A000001, 10'911, mark});
  return bytes;
}

TEST_CASE("repeat_records: a mark never shortens a window, and lengthens it by under 2 %") {
  for (auto window = 1s; window <= deduplication_window_max; window += window / 50 + 1s) {
    const auto read = read_back({.window = window}).window;
    REQUIRE(read >= window);
    REQUIRE(read <= window + window / 50);
  }
  CHECK(read_back({}).window == 0s);
  const auto retry = read_back({true, 0s, sender_code_of("client")});
  CHECK(retry.expects_retry);
  CHECK(retry.sender_code == sender_code_of("client"));
  CHECK(retry.sender_code != sender_code_of("client 2"));
}

TEST_CASE("repeat_records: bodies are compared unpacked") {
  const std::string body(5'000, 'x');
  const auto plain = keyed_batch({{"a", {}, body}});
  const auto packed_body = *compress(body, compression::lz4, 1);
  auto packed = first_draft_of(plain);
  packed.body = packed_body;
  CHECK_FALSE(has_same_body(packed, first_draft_of(plain)));
  packed.sys_flag = compression_flags(compression::lz4);
  CHECK(has_same_body(packed, first_draft_of(plain)));
  CHECK(has_same_body(first_draft_of(plain), packed));
  CHECK_FALSE(has_same_body(packed, first_draft_of(keyed_batch({{"a", {}, body + "y"}}))));
}

TEST_CASE("repeat_records: a key keeps its receipt, body and end through two drains") {
  const auto sent = keyed_batch({{"first", "key"}});
  auto bytes = stored(sent, {4'096}, stored_at, flag_bits_of({.window = 60s}));
  for (const auto* broker : {"a", "b"}) {
    const auto record = check_record(bytes).record;
    std::vector<std::uint8_t> moved;
    CHECK_FALSE(append_moved_key(moved, record, {broker}, stored_at + 60'000));
    REQUIRE(append_moved_key(moved, record, {broker}, stored_at + 20'000));
    stamp_record(moved, {{0}, {1}, {99}, stored_at + 20'000, 0x0A000002, 1});
    bytes = moved;
    const auto key = check_record(bytes).record;
    const auto first = first_copy_of(key);
    CHECK(first.broker.value == "a");
    CHECK(first.first_id == "first");
    CHECK(first.queue.value == 3);
    CHECK(first.offset.value == 17);
    CHECK(first.position.value == 4'096);
    CHECK(first.store_address == 0x0A000001);
    CHECK(first.store_timestamp == stored_at);
    CHECK(held_window_of(key) == 60s);
    CHECK(mark_of(key).window == 40s);
    CHECK(sent_topic_of(key) == "orders");
    CHECK(deduplication_key_in(key.properties) == "key");
    CHECK(has_same_body(key, first_draft_of(sent)));
    CHECK_FALSE(has_same_body(key, first_draft_of(keyed_batch({{"first", "key", "other"}}))));
    CHECK_FALSE(read_repeat_note(key));
  }
}

TEST_CASE("repeat_records: a note names both ids, and holds no key itself") {
  stored_message first;
  first.repeat = repeat_kind::same_key;
  first.first_id = "first";
  std::vector<std::uint8_t> bytes, moved;
  append_repeat_note(bytes, first_draft_of(keyed_batch({{"second", "a key"}})), first);
  const auto record = check_record(bytes).record;
  const auto note = read_repeat_note(record);
  REQUIRE(note);
  CHECK(note->topic.value == "orders");
  CHECK(note->kind == repeat_kind::same_key);
  CHECK(note->id == "second");
  CHECK(note->first_id == "first");
  CHECK(note->key == "a key");
  CHECK(find_property(record.properties, property::keys) == "first second");
  CHECK_FALSE(append_moved_key(moved, record, {"a"}, 0));
}

TEST_CASE("repeat_records: a moved key with changed bytes gives a valid draft or none") {
  const auto bytes =
    stored(keyed_batch({{"first", "key"}}), {0}, stored_at, flag_bits_of({.window = 60s}));
  std::vector<std::uint8_t> sound;
  REQUIRE(append_moved_key(sound, check_record(bytes).record, {"a"}, stored_at));
  std::mt19937 chance{1};
  int moved_again = 0;
  for (int i = 0; i < 5'000; ++i) {
    auto changed = sound;
    for (int count = 0; count < 3; ++count)
      changed[chance() % changed.size()] = static_cast<std::uint8_t>(chance());
    const auto one = check_record(changed);
    std::vector<std::uint8_t> again;
    if (one.kind != record_kind::valid || !append_moved_key(again, one.record, {"b"}, stored_at))
      continue;
    ++moved_again;
    REQUIRE(validate_drafts(again, repeats_topic, 1, {}));
  }
  CHECK(moved_again > 1'000);
}

} // namespace cafmq::repeat_records_test
