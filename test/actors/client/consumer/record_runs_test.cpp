#include <doctest/doctest.h>

#include "actors/client/consumer/record_runs.hpp"
#include "actors/client/consumer/stored_records.hpp"
#include "messages/errors.hpp"

using namespace cafmq;

TEST_CASE("record_runs: a block is read as one run, gaps and all") {
  auto run = read_run(test::records_of({{3}, {4}, {9}}), {3}); // gaps: filtered at the broker
  REQUIRE(run);
  CHECK(run->first == queue_offset{3});
  CHECK(run->last == queue_offset{9});
  CHECK(run->all.count == 3);
  CHECK(run->all.end == run->records.size());
  auto none = read_run({}, {7});
  REQUIRE(none);
  CHECK(none->all.empty());
}

TEST_CASE("record_runs: a block that is no run of growing records is refused, wherever it is cut") {
  auto good = test::records_between(5, 7);
  CHECK(code_of(read_run(good, {6}).error()) == errc::store_corrupt);
  CHECK(code_of(read_run(test::records_of({{5}, {5}}), {5}).error()) == errc::store_corrupt);
  auto size = good.size() / 3;
  for (std::size_t length = 1; length < good.size(); ++length) {
    auto all = good.span();
    byte_block torn{{all.begin(), all.begin() + static_cast<std::ptrdiff_t>(length)}};
    CHECK(read_run(torn, {5}).engaged() == (length % size == 0));
  }
  std::vector<std::uint8_t> huge(200, 0x7F);
  CHECK_FALSE(read_run(byte_block{huge}, {0}));
  CHECK_FALSE(read_run(byte_block{std::vector<std::uint8_t>(200, 0)}, {0}));
}

TEST_CASE("record_runs: a part is cut by count, and before an offset") {
  auto run = *read_run(test::records_of({{3}, {4}, {9}, {10}}), {0});
  auto front = front_of(run.records, run.all, 3);
  CHECK(front.count == 3);
  CHECK(offset_at(run.records, front.end) == queue_offset{10});
  CHECK(front_of(run.records, run.all, 100) == run.all);
  CHECK(front_of(run.records, {run.all.end, run.all.end, 0}, 1).empty());
  CHECK(part_before(run.records, run.all, {5}).count == 2);
  CHECK(part_before(run.records, run.all, {-1}).empty());
  CHECK(part_before(run.records, run.all, {77}) == run.all);
}

TEST_CASE("record_runs: one record is copied out of its block, and only if it is there") {
  auto run = *read_run(test::records_of({{3, "", "three"}, {4, "", "four"}}), {0});
  auto copy = copy_record(run.records, run.all, {4});
  auto read = check_record(copy.span(), body_check::crc);
  REQUIRE(read.kind == record_kind::valid);
  CHECK(read.record.body == "four");
  CHECK(copy_record(run.records, run.all, {5}).empty());
  CHECK(copy_record(run.records, front_of(run.records, run.all, 1), {4}).empty());
}
