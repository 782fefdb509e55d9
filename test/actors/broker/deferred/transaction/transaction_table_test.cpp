#include <doctest/doctest.h>

#include "actors/broker/deferred/transaction/transaction_table.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"

namespace transaction_table_test {

using namespace cafmq;

namespace {

constexpr wall_time_ms start = 1'800'000'000'000;
constexpr wall_time_ms second = 1'000;

struct stored_half {
  std::vector<std::uint8_t> bytes;
  record_view record() const { return check_record(bytes).record; }
};

stored_half stamped(std::vector<std::uint8_t> draft, std::int64_t offset, wall_time_ms time) {
  stamp_record(draft, {{0}, {offset}, {offset * 1'000}, time, 0, 0});
  return {std::move(draft)};
}

/// The half message of a transaction as it lies in the log.
stored_half half(const std::string& key, std::int64_t offset, wall_time_ms time = start,
                 const std::string& immunity = {}) {
  std::string properties;
  append_property(properties, property::unique_key, key);
  if (!immunity.empty()) append_property(properties, "CHECK_IMMUNITY_TIME_IN_SECONDS", immunity);
  draft plain;
  plain.topic = "orders";
  plain.body = "an order";
  plain.born_timestamp = time;
  plain.properties = properties;
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, plain);
  auto draft = half_of(check_record(bytes).record, {2}, "shop");
  REQUIRE(draft);
  return stamped(std::move(*draft), offset, time);
}

stored_half again(const stored_half& of, std::int32_t checks, std::int64_t offset,
                  wall_time_ms time) {
  return stamped(half_again(of.record(), checks, facts_of(of.record()).first), offset, time);
}

std::vector<std::int64_t> values(const std::vector<queue_offset>& offsets) {
  std::vector<std::int64_t> result;
  for (const auto& one : offsets)
    result.push_back(one.value);
  return result;
}

using numbers = std::vector<std::int64_t>;

} // namespace

TEST_CASE("X7: what has ended once stays as it is") {
  transaction_table table;
  table.grow({3});
  CHECK(table.open_count() == 3);
  REQUIRE(table.find({1}).end == transaction_end::open);
  table.hold({1});
  CHECK(table.find({1}).is_held);
  table.end({1}, {1}, transaction_end::committed);
  CHECK(table.find({1}).end == transaction_end::committed);
  CHECK(table.find({7}).end == transaction_end::gone);
  table.end({0}, {0}, transaction_end::rolled_back);
  CHECK(table.find({0}).end == transaction_end::gone); // nothing is kept of the oldest
  CHECK(table.open_count() == 1);
  CHECK(table.settled() == settled_halves{{2}, {0}});
  CHECK(table.take_ended()
        == std::vector<ended_half>{{{1}, transaction_end::committed},
                                   {{0}, transaction_end::rolled_back}});
  CHECK(table.take_ended().empty());
}

TEST_CASE("X3: the first question comes after six seconds, or as the message says") {
  transaction_table table;
  table.grow({2});
  CHECK(values(table.unread(10)) == numbers{0, 1});
  table.learn(half("a", 0).record());
  table.learn(half("b", 1, start, "20").record());
  CHECK(table.unread(10).empty());
  CHECK(table.take_due(start + 6 * second - 1, 10).empty());
  const auto due = table.take_due(start + 6 * second, 10);
  REQUIRE(due.size() == 1);
  CHECK(due[0].unique_key == "a");
  CHECK(due[0].producer_group.value == "shop");
  CHECK(due[0].queue == local_queue{{"orders"}, {2}});
  CHECK(table.take_due(start + 6 * second, 10).empty()); // it is held
  CHECK(table.take_due(start + 20 * second, 10).size() == 1);
}

TEST_CASE("X3: a clock that goes back puts no question off") {
  transaction_table table;
  table.grow({2});
  table.learn(half("a", 0).record());
  CHECK(table.take_due(start + second, 9).empty());
  const auto back = start - 7'200 * second;
  CHECK(table.take_due(back, 9).empty());
  table.learn(half("b", 1, start + second).record()); // stored before, and read now
  CHECK(table.take_due(back + 5 * second, 9).empty());
  CHECK(table.take_due(back + 6 * second, 9).size() == 1);
  CHECK(table.take_due(back + 11 * second, 9).size() == 1);
}

TEST_CASE("X3: a clock that goes back does not delay a check that was put off") {
  transaction_table table;
  table.grow({1});
  table.learn(half("a", 0).record());
  const auto later = start + 7'200 * second;
  const auto due = table.take_due(later, 9);
  REQUIRE(due.size() == 1);
  table.put_off(due[0], later);
  const auto back = start + 3'600 * second;
  CHECK(table.take_due(back, 9).empty());
  CHECK(table.take_due(back + 6 * second, 9).size() == 1);
}

TEST_CASE("transaction_table: a half message that moves is found by its first place") {
  transaction_table table;
  table.grow({2});
  const auto first = half("a", 0);
  table.learn(first.record());
  auto due = table.take_due(start + 6 * second, 10);
  REQUIRE(due.size() == 1);
  due[0].checks = 1;
  table.move(due[0], {2}, {2'000}, start + 6 * second);
  CHECK(table.open_count() == 2);
  CHECK(table.find({0}).at == queue_offset{2});
  CHECK(table.find({0}).end == transaction_end::open);
  CHECK(table.take_due(start + 36 * second - 1, 10).empty());
  CHECK(table.take_due(start + 36 * second, 10).at(0).checks == 1);
  table.end({2}, {0}, transaction_end::committed);
  table.end({1}, {1}, transaction_end::committed);
  CHECK(table.open_count() == 0);
  CHECK(table.settled().halves == queue_offset{3});
}

TEST_CASE("transaction_table: of two copies the last one counts, as a crash may leave them") {
  transaction_table table;
  table.grow({3});
  const auto first = half("a", 0);
  const auto second_place = again(first, 1, 2, start + 7 * second);
  for (const auto* one : {&first, &second_place})
    table.learn(one->record());
  CHECK(table.take_ended() == std::vector<ended_half>{{{0}, transaction_end::moved}});
  CHECK(table.find({0}).at == queue_offset{2});
  CHECK(table.known(10).at(0).checks == 1);
  // It was asked for when it was copied.
  CHECK(table.take_due(start + 37 * second - 1, 10).empty());
  CHECK(table.take_due(start + 37 * second, 10).size() == 1);
}

TEST_CASE("transaction_table: a copy may be read before its receipt comes") {
  transaction_table table;
  table.grow({1});
  const auto first = half("a", 0);
  table.learn(first.record());
  auto due = table.take_due(start + 6 * second, 10);
  REQUIRE(due.size() == 1);
  due[0].checks = 1;
  table.grow({2});
  table.learn(again(first, 1, 1, start + 6 * second).record());
  CHECK(table.find({0}).is_held); // else it would be asked for, or decided, twice
  CHECK(table.take_due(start + 60 * second, 10).empty());
  table.move(due[0], {1}, {1'000}, start + 6 * second);
  CHECK(table.find({0}).end == transaction_end::open);
  CHECK(table.find({0}).at == queue_offset{1});
  CHECK_FALSE(table.find({0}).is_held);
  CHECK(table.take_due(start + 60 * second, 10).size() == 1);
  CHECK(table.open_count() == 1);
}

TEST_CASE("transaction_table: a copy that comes to light late ends with its transaction") {
  for (const bool is_released : {false, true}) {
    transaction_table table;
    table.grow({1});
    const auto first = half("a", 0);
    table.learn(first.record());
    table.hold({0});
    table.grow({2}); // the copy was stored, though nobody said so
    table.learn(again(first, 1, 1, start + 7 * second).record());
    CHECK(table.find({0}).is_held);
    if (is_released) {
      table.release({0});
      CHECK_FALSE(table.find({0}).is_held);
      CHECK(table.find({0}).end == transaction_end::open);
      continue;
    }
    table.end({0}, {0}, transaction_end::committed);
    CHECK(table.open_count() == 0);
    CHECK(table.find({0}).end == transaction_end::gone);
  }
}

TEST_CASE("X6: the notes tell the next master what is open") {
  transaction_table former;
  std::vector<half_note> notes;
  const auto note = [&] {
    auto ended = former.take_ended();
    notes.push_back({ended, former.settled()});
    former.noted({std::ssize(notes) - 1}, ended);
  };
  former.grow({6});
  former.end({0}, {0}, transaction_end::committed);
  note();
  former.end({2}, {2}, transaction_end::rolled_back);
  note();
  former.end({3}, {3}, transaction_end::committed);
  former.end({5}, {5}, transaction_end::parked);
  note();
  const auto settled = *notes.back().settled;
  CHECK(settled == settled_halves{{1}, {1}}); // the first note is not needed any more
  transaction_table next{{}, settled};
  next.grow({6});
  for (std::size_t i = 1; i < notes.size(); ++i)
    next.learn(notes[i], {static_cast<std::int64_t>(i)});
  CHECK(values(next.unread(10)) == numbers{1, 4});
  CHECK(next.find({2}).end == transaction_end::rolled_back);
  CHECK(next.find({5}).end == transaction_end::parked);
  next.end({1}, {1}, transaction_end::committed);
  CHECK(next.settled().halves == queue_offset{4});
}

TEST_CASE("transaction_table: what has expired is open no more, however much it is") {
  transaction_table table;
  table.expire({4'000'000'000'000});
  table.grow({4'000'000'000'002});
  CHECK(table.open_count() == 2);
  table.learn(half("a", 4'000'000'000'000).record());
  table.expire({4'000'000'000'001});
  CHECK(table.open_count() == 1);
  CHECK(table.take_due(start + 60 * second, 10).empty());
}

TEST_CASE("transaction_table: a damaged half message may be mended, or is given up") {
  transaction_table table;
  table.grow({3});
  const auto mended = half("b", 1);
  table.learn(half("c", 2).record());
  table.pass({{0}, {1}, {2}}, start);
  CHECK(table.open_count() == 1);
  CHECK(table.unread(10).empty());
  CHECK(table.take_lost(start + second).empty());
  CHECK(values(table.unread(10)) == numbers{0, 1});
  table.learn(mended.record());
  table.pass({{0}}, start + second);
  CHECK(table.open_count() == 2);
  CHECK(table.take_due(start + 7 * second, 10).size() == 2);
  CHECK(values(table.take_lost(start + 601 * second)) == numbers{0});
  CHECK(table.settled().halves == queue_offset{1});
  CHECK(table.open_count() == 2);
}

TEST_CASE("transaction_table: a damaged first record ends with its copy") {
  transaction_table table;
  table.grow({2});
  table.learn(again(half("a", 0), 1, 1, start).record());
  table.pass({{0}}, start);
  CHECK(table.open_count() == 1);
  table.end({1}, {0}, transaction_end::committed);
  CHECK(table.open_count() == 0);
  CHECK(table.take_lost(start + 3'600 * second).empty());
  CHECK(table.open_count() == 0);
}

TEST_CASE("transaction_table: a producer's wrong clock does not make its transaction old") {
  const wall_time_ms stored = start + 1'000'000'000;
  const auto first = stamped(half("a", 0).bytes, 0, stored);
  transaction_table table;
  table.grow({2});
  table.learn(first.record());
  table.learn(again(first, 1, 1, stored + 5'000).record());
  CHECK(table.opened_at(table.known(1).at(0)) == stored);
}

} // namespace transaction_table_test
