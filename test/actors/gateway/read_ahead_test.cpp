#include <doctest/doctest.h>

#include "actors/gateway/read_ahead.hpp"
#include "messages/codec/record.hpp"

namespace read_ahead_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

using namespace std::chrono_literals;

const read_ahead::time_point start{};

pull_messages pull(std::int64_t from, std::int32_t count = 2) {
  pull_messages result;
  result.group.value = "CG";
  result.topic.value = "orders";
  result.from.value = from;
  result.count_max = count;
  return result;
}

/// Messages of one byte, from `first` on.
pulled_messages answer(std::int64_t first, std::int32_t count) {
  byte_block::bytes records;
  for (std::int32_t i = 0; i < count; ++i) {
    const auto begin = records.size();
    draft one;
    one.topic = "orders";
    one.body = "x";
    encode_draft(records, one);
    record_stamp stamp;
    stamp.offset.value = first + i;
    stamp_record(std::span{records}.subspan(begin), stamp);
  }
  pulled_messages result;
  result.status = pull_status::found;
  result.next.value = first + count;
  result.max.value = 1'000;
  result.count = count;
  result.records = byte_block{std::move(records)};
  return result;
}

} // namespace

TEST_CASE("read_ahead: who goes through a queue is answered from what was read before") {
  read_ahead ahead;
  CHECK(ahead.widened(pull(0), 1).count_max == 2); // nobody knows yet that it goes on
  auto part = ahead.keep(pull(0), answer(0, 2), start);
  CHECK(part.from.next == queue_offset{2});
  CHECK_FALSE(ahead.find(pull(2), start));
  CHECK(ahead.widened(pull(2), 1).count_max > 100);
  CHECK(ahead.widened(pull(2), 10'000).count_max == 2); // memory has an end
  CHECK(ahead.widened(pull(2), 0).count_max == 2);
  part = ahead.keep(pull(2), answer(2, 5), start);
  CHECK(part.from.count == 2);
  CHECK(part.from.next == queue_offset{4});
  CHECK(part.records.size() * 5 == part.from.records.size() * 2);

  auto more = ahead.find(pull(4), start);
  REQUIRE(more);
  CHECK(more->from.next == queue_offset{6});
  CHECK(check_record(std::span{reinterpret_cast<const std::uint8_t*>(more->records.data()),
                               more->records.size()})
          .record.offset
        == queue_offset{4});
  more = ahead.find(pull(6), start);
  REQUIRE(more);
  CHECK(more->from.count == 1);
  CHECK(more->from.next == queue_offset{7});
  CHECK(ahead.empty()); // it gets no more than there is, so it has reached the end
}

TEST_CASE("read_ahead: a client that goes on elsewhere, or wants others, asks the broker") {
  read_ahead ahead;
  const auto fill = [&] { ahead.keep(pull(0), answer(0, 10), start); };
  fill();
  CHECK_FALSE(ahead.find(pull(7), start));
  CHECK(ahead.empty());
  fill();
  auto other = pull(2);
  other.filter.codes = {5};
  CHECK_FALSE(ahead.find(other, start));
  fill();
  other = pull(2);
  other.group.value = "another";
  CHECK_FALSE(ahead.find(other, start));
  CHECK(ahead.find(pull(2), start));
}

TEST_CASE(
  "read_ahead: one message comes however large it is, and what is not fetched is forgotten") {
  read_ahead ahead;
  auto small = pull(0, 10);
  small.bytes_max = 1;
  CHECK(ahead.keep(small, answer(0, 10), start).from.count == 1);
  ahead.forget_old(start + read_ahead::kept_for);
  CHECK_FALSE(ahead.empty());
  ahead.forget_old(start + read_ahead::kept_for + 1ms);
  CHECK(ahead.empty());
}

} // namespace read_ahead_test
