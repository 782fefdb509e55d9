#include <doctest/doctest.h>

#include "actors/broker/store/log/log_reader.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace log_reader_test {

using namespace cafmq;
using test::batch_of;
using test::numbered;
using stage = test::store_stage<test::faulty_directory>;

TEST_CASE("two logs are equal up to the end of the last epoch that both have") {
  const log_extent one{{0}, {900}, {{1, {0}}, {2, {300}}, {5, {700}}}};
  auto common = [&](log_extent other) { return common_end(one, other).value; };
  CHECK(common(one) == 900);
  CHECK(common({{0}, {800}, {{1, {0}}, {2, {300}}, {5, {700}}}}) == 800);
  CHECK(common({{0}, {950}, {{1, {0}}, {2, {300}}, {4, {650}}}}) == 650);
  CHECK(common({{0}, {950}, {{1, {0}}, {2, {300}}}}) == 700);
  CHECK(common({{0}, {950}, {{1, {0}}, {3, {300}}}}) == 300);
  CHECK(common({{0}, {950}, {{7, {0}}}}) == -1);
  // An epoch that begins behind a log's end is none of this log.
  CHECK(common({{0}, {600}, {{1, {0}}, {2, {300}}, {5, {700}}}}) == 600);
}

TEST_CASE_FIXTURE(stage, "a piece of the log has whole sends") {
  send(batch_of("orders", 0, numbered(0, 1)));
  const auto batch = send(batch_of("orders", 0, numbered(1, 4))).first_position;
  const auto next = send(batch_of("orders", 0, numbered(4, 5))).first_position;
  const auto end_of = [&](log_position from, std::int64_t bytes) {
    return from
           + std::ssize(
             store->view()->read_log(from, static_cast<std::int32_t>(bytes))->bytes.span());
  };
  CHECK(end_of({0}, next.value - 1) == batch);
  CHECK(end_of({0}, next.value) == next);
  CHECK(end_of(batch, 1) == next);
}

TEST_CASE_FIXTURE(stage, "a piece of the log has whole records, and says where the log ends") {
  for (int i = 0; i < 30; ++i)
    send(batch_of("orders", 0, numbered(i, i + 1)));
  const auto piece = store->view()->read_log({0}, 500);
  REQUIRE(piece);
  CHECK(piece->end == store->end());
  CHECK(piece->bytes.span().size() <= 500);
  std::size_t records = 0;
  for_each_record(piece->bytes.span(), [&](const record_view&) { ++records; });
  CHECK(records >= 2);
  const auto last = store->view()->read_log(store->end(), 500);
  REQUIRE(last);
  CHECK(last->bytes.empty());
}

TEST_CASE_FIXTURE(stage, "records that are sound here are given to mend another copy") {
  const auto first = send(batch_of("orders", 0, {"one"})).first_position;
  const auto second = send(batch_of("orders", 0, {"two"})).first_position;
  const auto sound = store->view()->read_records(first, second);
  REQUIRE(sound);
  CHECK(check_record(sound->bytes.span()).record.body == "one");
  CHECK_FALSE(store->view()->read_records(first, second + -1)); // not a whole record
  store->damage().add({first, second});
  CHECK_FALSE(store->view()->read_records(first, second));
  const auto rest = store->view()->read_records(first, store->end() + 1);
  REQUIRE(rest);
  CHECK(rest->from == second);
  CHECK(check_record(rest->bytes.span()).record.body == "two");
}

TEST_CASE_FIXTURE(stage, "a copy that ends within a record of this log does not make it damaged") {
  send(batch_of("orders", 0, {"one"}));
  const auto second = send(batch_of("orders", 0, {"two"})).first_position;
  auto copy = store->view()->extent();
  copy.end = second + 10;
  const auto answer = store->view()->compare(copy);
  CHECK(answer.common_end == copy.end);
  CHECK(store->damage().all().empty());
}

} // namespace log_reader_test
