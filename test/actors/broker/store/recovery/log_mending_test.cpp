#include <doctest/doctest.h>

#include "actors/broker/store/recovery/log_mending.hpp"
#include "support/memory_log.hpp"

namespace log_mending_test {

using namespace cafmq;
using test::memory_log;

namespace {

/// Mends what the test damaged and puts it into the log.
mended_as mend_in_place(memory_log& log, const log_gap& gap, bool ends_segment = false) {
  const auto mended =
    mend(log.bytes(gap.begin, gap.end), gap, ends_segment, memory_log::store_time);
  REQUIRE(std::ssize(mended.bytes) == gap.bytes());
  log.put(gap.begin, mended.bytes);
  return mended.what;
}

} // namespace

TEST_CASE("log_mending: a damaged header is put right, a damaged body gives way to zeros") {
  memory_log whole;
  const auto first = whole.add("first");
  const auto second = whole.add("second");
  auto log = whole;
  log.flip(first + 2);
  CHECK(mend_in_place(log, {first, second}) == mended_as::whole);
  CHECK(log.bytes(first, second) == whole.bytes(first, second));
  log.flip(first + 90);
  CHECK(mend_in_place(log, {first, second}) == mended_as::lost_message);
  const auto record = check_record(log.source().written(first), body_check::crc);
  REQUIRE(record.kind == record_kind::valid);
  CHECK(record.record.topic == "orders");
  CHECK(record.record.body == std::string(5, '\0'));
  CHECK(record.record.born_timestamp == lost_born_time);
}

TEST_CASE("log_mending: bytes of unknown messages become one record that is in no queue") {
  memory_log log;
  const auto first = log.add("first");
  log.add("second");
  const auto third = log.add("third");
  log.zero(first, third);
  CHECK(mend_in_place(log, {first, third}) == mended_as::lost_bytes);
  const auto record = check_record(log.source().written(first), body_check::crc);
  REQUIRE(record.kind == record_kind::valid);
  CHECK(record.size == third - first);
  CHECK(record.record.position == first);
  CHECK(record.record.transaction_type() == sys_flag::transaction_rollback);
}

TEST_CASE("log_mending: the end of a segment is a blank again, behind what was lost before it") {
  memory_log whole;
  whole.add("first");
  const auto second = whole.add("second");
  const auto blank = whole.end();
  whole.end_segment();
  auto log = whole;
  log.flip(blank + 5);
  CHECK(mend_in_place(log, {blank, whole.end()}, true) == mended_as::blank);
  CHECK(log.bytes(blank, whole.end()) == whole.bytes(blank, whole.end()));
  log.zero(second, whole.end());
  CHECK(mend_in_place(log, {second, whole.end()}, true) == mended_as::lost_bytes);
  const auto record = check_record(log.source().written(second), body_check::crc);
  REQUIRE(record.kind == record_kind::valid);
  const auto rest = log.source().written(second + record.size);
  CHECK(check_record(rest).kind == record_kind::blank);
  CHECK(check_record(rest).size == std::ssize(rest));
}

} // namespace log_mending_test
