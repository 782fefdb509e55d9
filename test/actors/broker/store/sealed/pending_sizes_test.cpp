#include <doctest/doctest.h>

#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/pending_sizes.hpp"
#include "messages/codec/half_notes.hpp"
#include "messages/delay.hpp"
#include "messages/transactions.hpp"
#include "support/size_stage.hpp"

namespace pending_sizes_test {

using namespace cafmq;
using namespace cafmq::test;

struct pending_stage : size_stage {
  pending_sizes& sizes() const { return *store->contents()->pending; }
  std::int64_t pending(const std::string& topic = "orders") {
    sizes().use_positions(positions());
    return store->view()->usage({topic}).pending_bytes;
  }
  std::int64_t bytes_of(const send_receipt& last) const {
    return store->end() - last.first_position;
  }
  void mark(const timer_mark& delivered) {
    std::vector<std::uint8_t> bytes;
    encode_draft(bytes, {.topic = timer_marks_topic, .body = to_text(delivered), .properties = ""});
    put_draft(timer_marks_topic, 0, std::move(bytes));
  }
  void note(queue_offset ended, const settled_halves& settled) {
    std::vector<std::uint8_t> bytes;
    encode_note(bytes, {{ended, transaction_end::rolled_back}}, settled, now);
    put_draft(half_ends_topic, 0, std::move(bytes));
  }
  std::int64_t put_failed(std::string_view topic) {
    std::string properties;
    append_property(properties, property::retry_topic, "orders");
    return bytes_of(put(topic, "failed", std::move(properties)));
  }
  /// Some segments of them.
  void put_large_timers(wall_time_ms due) {
    for (int i = 0; i < 60; ++i)
      put_timer(std::to_string(i) + std::string(400, 'x'), due);
  }
};

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a timer counts until a mark covers it") {
  const auto one = bytes_of(put_timer("a", now + 9 * day_ms));
  put_timer("b", now + 1'000);
  put_timer("c", now + 2'000);
  CHECK(pending() == 3 * one);
  CHECK(size() == 3 * one);
  CHECK(pending("other") == 0);
  mark({now + 1'000, {3}, {0}});
  CHECK(pending() == 2 * one);
  restart();
  CHECK(pending() == 2 * one);
  mark({now + 2'000, {3}, {0}});
  expire();
  restart();
  CHECK(pending() == one);
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: levels, retries and dead letters follow offsets") {
  const auto level = bytes_of(put_waiting(schedule_topic, "level"));
  commit("billing", "%RETRY%billing", 0);
  const auto retry = put_failed("%RETRY%billing");
  const auto dead = put_failed("%DLQ%audit");
  CHECK(size() == -1); // the offsets are not known yet
  CHECK(pending() == level + retry + dead);
  commit(std::string{schedule_group}, std::string{schedule_topic}, 1);
  CHECK(pending() == retry + dead);
  commit("billing", "%RETRY%billing", 1);
  CHECK(pending() == dead);
  commit("audit", "%DLQ%audit", 1);
  CHECK(pending() == 0);
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a transaction counts until it has ended") {
  const auto half = bytes_of(put_waiting(half_topic, "a"));
  put_waiting(half_topic, "b");
  put_waiting(half_topic, "c");
  CHECK(pending() == 3 * half);
  note({1}, {});
  CHECK(pending() == 2 * half);
  restart();
  CHECK(pending() == 2 * half);
  const auto receipt = put_waiting(parked_topic, "a");
  const auto parked = bytes_of(receipt);
  note({0}, {{2}, {1}});
  CHECK(pending() == half + parked);
  const auto record = read_record(*store->contents(), receipt.first_position);
  put_draft(parked_topic, 0, decision_draft(record.value().record, false));
  CHECK(pending() == half);
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a pass continues where its budget has ended") {
  const auto one = bytes_of(put_timer("a", now + day_ms));
  for (int i = 0; i < 19; ++i)
    put_timer("a", now + day_ms);
  int passes = 1;
  for (auto budget = pending_sizes::units_per_record; !sizes().advance(*store->contents(), budget);
       budget = pending_sizes::units_per_record) {
    CHECK(sizes().counted_until().value < 0);
    ++passes;
  }
  CHECK(passes == 20);
  CHECK(sizes().bytes_of("orders") == 20 * one);
  CHECK(sizes().counted_until() == store->end());
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a size is unknown until all is counted") {
  const auto one = bytes_of(put_timer("a", now + day_ms));
  REQUIRE(pending() == one);
  constexpr int more = 8'000;
  for (int i = 0; i < more; ++i)
    put_timer("a", now + day_ms);
  CHECK(store->view()->usage({"orders"}).bytes == -1);
  CHECK(store->view()->usage({"orders"}).bytes == (more + 1) * one);
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a deleted topic's timers leave size and disk") {
  put("other", "unread");
  put_large_timers(now + 30 * day_ms);
  REQUIRE(pending() > 5 * 4096);
  SUBCASE("from the log") {}
  SUBCASE("from the retained files") {
    expire();
    REQUIRE(store->retained_bytes() > 5 * 4096);
    now += 2 * hour_ms;
    put("other", "unread"); // the first one has expired
  }
  REQUIRE(store->remove_topic({"orders"}));
  const auto again = bytes_of(put_timer("for the new topic", now + 30 * day_ms));
  CHECK(pending() == again);
  run_rounds();
  CHECK(store->end() - store->begin() + store->retained_bytes() < 4 * 4096);
  CHECK(all("other") == std::vector<std::string>{"unread"});
  CHECK(all(timer_topic).back() == "for the new topic");
}

TEST_CASE_FIXTURE(pending_stage, "pending_sizes: a limited topic's finished timers expire early") {
  put_large_timers(now + 1'000);
  policies.size_limits[{"orders"}] = {4'096};
  REQUIRE(pending() > 0);
  run_rounds();
  CHECK(store->begin().value == 0);
  mark({now + 1'000, {60}, {60}});
  const auto limits = std::exchange(policies.size_limits, {});
  REQUIRE(pending() == 0);
  run_rounds();
  CHECK(store->begin().value == 0);
  policies.size_limits = limits;
  REQUIRE(pending() == 0);
  run_rounds();
  CHECK(store->end() - store->begin() + store->retained_bytes() < 3 * 4096);
}

} // namespace pending_sizes_test
