#include <doctest/doctest.h>

#include "actors/broker/store/log/log_gaps.hpp"
#include "support/memory_log.hpp"

using namespace cafmq;
using test::memory_log;

TEST_CASE("log_gaps: nothing follows the end of a log, a torn write or an empty log") {
  memory_log log;
  CHECK_FALSE(log_behind(log.source(), {0}));
  log.add("first");
  const auto second = log.add("second");
  CHECK_FALSE(log_behind(log.source(), log.end()));
  log.flip(second + 90); // in the body of the last record
  CHECK_FALSE(log_behind(log.source(), second));
}

TEST_CASE("log_gaps: behind a damaged record the next one is found, whatever byte is damaged") {
  memory_log whole;
  whole.add("first");
  const auto second = whole.add("second");
  const auto third = whole.add("third");
  whole.add("fourth");
  for (auto at = second; at < third; at = at + 1) {
    CAPTURE(at.value);
    auto log = whole;
    log.flip(at);
    CHECK(log_behind(log.source(), second) == third);
  }
}

TEST_CASE("log_gaps: a run of zeros ends at the next record, the next blank or the next segment") {
  memory_log whole;
  whole.add("first");
  const auto second = whole.add("second");
  const auto third = whole.add("third");
  const auto fourth = whole.add("fourth");
  auto log = whole;
  log.zero(second, third + 20);
  CHECK(log_behind(log.source(), second) == fourth);
  const auto blank = whole.end();
  whole.end_segment();
  const auto next = whole.add("in the next segment");
  auto to_blank = whole;
  to_blank.zero(second, blank);
  CHECK(log_behind(to_blank.source(), second) == blank);
  whole.zero(second, next);
  CHECK(log_behind(whole.source(), second) == next);
}

TEST_CASE("log_gaps: what was cut off once and is older than the log's end does not come back") {
  memory_log log;
  const auto first = log.add("first");
  log.add("second");
  log.flip(first);
  CHECK(log_behind(log.source(), first, memory_log::store_time));
  CHECK_FALSE(log_behind(log.source(), first, memory_log::store_time + 60'000));
}

TEST_CASE("log_gaps: a record elsewhere in the log is not taken for one of this place") {
  memory_log log;
  const auto first = log.add("first");
  const auto second = log.add("second");
  log.copy(first, second, second); // whole, and states another position
  CHECK_FALSE(log_behind(log.source(), second));
}

TEST_CASE("log_gaps: a record is restored whose size, magic or position is damaged") {
  memory_log log;
  log.add("first");
  const auto at = log.add("second");
  const auto whole = log.bytes(at, log.end());
  for (std::int64_t byte = 0; byte < log.end() - at; ++byte) {
    CAPTURE(byte);
    auto damaged = whole;
    damaged[static_cast<std::size_t>(byte)] ^= 0x20;
    const bool is_redundant = byte < 8 || (byte >= 28 && byte < 36);
    if (is_redundant) CHECK(restored_record(damaged, at) == whole);
    if (byte >= 88 && byte < 94) CHECK(restored_record(damaged, at).empty()); // the body
  }
  CHECK(restored_record({}, at).empty());
}

TEST_CASE("log_gaps: a unit's record is told from any other, and damage from a wrong unit") {
  memory_log log;
  const auto first = log.add("first");
  const auto second = log.add("second");
  const auto size = static_cast<std::int32_t>(second - first);
  const auto bytes = log.source().written(first);
  const auto record = check_record(bytes).record;
  const local_queue own{{std::string{record.topic}}, record.queue};
  CHECK_FALSE(is_record_of({first, size, 0}, {{"other"}, own.id}, {0}, bytes, body_check::skip));
  CHECK_FALSE(is_record_of({first, size, 0}, {own.topic, {7}}, {0}, bytes, body_check::skip));
  CHECK(is_record_of({first, size, 0}, own, {0}, bytes, body_check::crc));
  CHECK_FALSE(is_record_of({first, size, 0}, own, {1}, bytes, body_check::skip)); // another offset
  CHECK_FALSE(is_record_of({first, size + 1, 0}, own, {0}, bytes, body_check::skip));
  CHECK_FALSE(is_record_of({second, size, 0}, own, {0}, bytes, body_check::skip));
  CHECK_FALSE(is_damaged_record({first, size, 0}, bytes)); // it is sound: the unit is wrong
  log.flip(first + 90);
  CHECK_FALSE(is_record_of({first, size, 0}, own, {0}, bytes, body_check::crc));
  CHECK(is_damaged_record({first, size, 0}, bytes));
  log.flip(first);
  CHECK(is_damaged_record({first, size, 0}, bytes)); // what follows is sound
  CHECK_FALSE(is_damaged_record({first, size + 1, 0}, bytes));
}

TEST_CASE("L17 log_gaps: a record inside the body of a torn or corrupt one is not believed") {
  constexpr std::int64_t body_at = 88;
  std::vector<std::uint8_t> inner;
  encode_draft(inner, {.topic = "wages", .body = "forged", .properties = {}});
  stamp_record(inner, {{0}, {0}, {body_at}, memory_log::store_time, 0x7F000001, 10911});
  memory_log whole;
  whole.add(std::string{inner.begin(), inner.end()} + std::string(40, 'x'));
  const log_position inner_end{body_at + std::ssize(inner)};
  for (auto cut = inner_end; cut < whole.end() + -2; cut = cut + 1) {
    CAPTURE(cut.value);
    auto torn = whole;
    torn.zero(cut, whole.end());
    CHECK_FALSE(log_behind(torn.source(), {0}));
  }
  const auto second = whole.add("second"), third = whole.add("third");
  whole.flip(inner_end + 1);
  CHECK(log_behind(whole.source(), {0}) == second);
  whole.flip(second + body_at);
  CHECK(log_behind(whole.source(), {0}) == third);
}
