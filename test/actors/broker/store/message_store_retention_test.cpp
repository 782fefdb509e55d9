#include <doctest/doctest.h>
#include <random>
#include <set>

#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/sealed/carry_forward.hpp"
#include "actors/broker/store/sealed/pending_rules.hpp"
#include "actors/broker/store/sealed/retained_file.hpp"
#include "actors/broker/store/sealed/retained_log.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/half_notes.hpp"
#include "messages/codec/timer_mark.hpp"
#include "support/retention_stage.hpp"

namespace message_store_retention_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;
using texts = std::vector<std::string>;

TEST_CASE_FIXTURE(retention_stage,
                  "D23: a timer outlives its segment, and nothing else in it does") {
  put("orders", "plain");
  put_timer("soon", now + 1'000);
  const auto late = put_timer("late", now + 300 * day_ms);
  put_timer("soon too", now + 2'000);
  put(timer_marks_topic, to_text(timer_mark{now + 2'000, {3}, {1}}));
  expire();
  for (const bool restarts : {false, true}) {
    if (restarts) open();
    CHECK(all("orders").empty());
    CHECK(all(timer_topic) == texts{"late"});
    CHECK(all(timer_marks_topic).size() == 1);
    const auto view = store->view();
    CHECK(view->offsets({{std::string{timer_topic}}, {0}}).min.value == 1);
    CHECK(view->view_message(late.first_position)->count == 1);
    CHECK(view->query({{std::string{timer_topic}}, "id-late"})->count == 1);
    CHECK(view->query({{std::string{timer_topic}}, "id-soon"})->count == 0);
  }
  CHECK(store->retained_bytes() < 1'000);

  put(timer_marks_topic, to_text(timer_mark{now + 300 * day_ms, {3}, {3}}));
  expire();
  CHECK(all(timer_topic).empty());
  CHECK(all(timer_marks_topic).size() == 1);
}

TEST_CASE_FIXTURE(retention_stage, "D23: without a mark every timer is pending") {
  put_timer("overdue", now + 1'000);
  expire(400 * day_ms);
  CHECK(all(timer_topic) == texts{"overdue"});
}

TEST_CASE_FIXTURE(retention_stage,
                  "D23: levels and retries are kept from their committed offsets") {
  std::string level;
  append_property(level, property::delay, "1");
  for (const auto& body : numbered(0, 3)) {
    put_waiting(schedule_topic, body, level);
    put("%RETRY%billing", body);
    put("%RETRY%new", body);
    put("%RETRY%deleted", body);
  }
  commit(std::string{schedule_group}, std::string{schedule_topic}, 2);
  commit("billing", "%RETRY%billing", 1);
  groups.push_back({{"new"}, {}});
  now += hour_ms;
  expire();
  CHECK(all(schedule_topic) == numbered(2, 3));
  CHECK(all("%RETRY%billing") == numbered(1, 3));
  CHECK(all("%RETRY%new") == numbered(0, 3));
  CHECK(all("%RETRY%deleted").empty());
}

TEST_CASE_FIXTURE(retention_stage, "D23: open transactions keep the notes that recovery reads") {
  const auto note = [this](std::int64_t ended, settled_halves settled) {
    std::vector<std::uint8_t> draft;
    encode_note(draft, {{{ended}, transaction_end::committed}}, settled, now);
    put_draft(half_ends_topic, 0, std::move(draft));
  };
  for (const auto& body : numbered(0, 3))
    put_waiting(half_topic, body);
  note(0, {{1}, {0}});
  note(2, {{1}, {1}});
  expire();
  CHECK(all(half_topic) == numbered(1, 3));
  CHECK(all(half_ends_topic).size() == 1);
  note(1, {{3}, {2}});
  expire();
  CHECK(all(half_topic).empty());
  CHECK(all(half_ends_topic).size() == 1);
}

TEST_CASE_FIXTURE(retention_stage,
                  "D23: a parked transaction stays until its decision, which goes last") {
  const auto first = put_waiting(parked_topic, "decided");
  put_waiting(parked_topic, "open");
  expire(400 * day_ms);
  CHECK(all(parked_topic) == texts{"decided", "open"});
  const auto parked = store->view()->view_message(first.first_position);
  put_draft(parked_topic, 0, decision_draft(check_record(parked->records.span()).record, false));
  for (int round = 0; round < 3; ++round) {
    expire();
    const auto kept = all(parked_topic);
    CHECK(std::ranges::count(kept, "open") == 1);
    CHECK(std::ranges::count(kept, "rollback") >= std::ranges::count(kept, "decided"));
  }
}

TEST_CASE_FIXTURE(retention_stage, "D23: an open pop is readable, but does not lower the minimum") {
  for (const auto& body : numbered(0, 5))
    put("orders", body);
  commit("billing", "orders", 1);
  groups.back().popped = {{{{"orders"}, {0}}, 1, 1, {4}, {{{1}, 1}, {{3}, 1}}}};
  expire();
  put("orders", "new");
  CHECK(bodies("orders", 0, 1) == texts{"body 1", "body 3", "new"});
  CHECK(store->view()->offsets({{"orders"}, {0}}).min.value == 5);
  REQUIRE(dropped.size() == 1); // body 4 was never popped
  CHECK(dropped[0].kind == store_alert::expired_unread);
  CHECK(dropped[0].messages == 1);
}

TEST_CASE_FIXTURE(retention_stage, "D23: dead letters have their own retention") {
  put("%DLQ%billing", "resent");
  put("%DLQ%billing", "waiting");
  commit("billing", "%DLQ%billing", 1);
  expire(29 * day_ms);
  CHECK(all("%DLQ%billing").size() == 2);
  CHECK(dropped.empty());
  now += 2 * day_ms;
  clean();
  CHECK(all("%DLQ%billing").empty());
  CHECK(store->retained_bytes() == 0);
  REQUIRE(dropped.size() == 1);
  CHECK(dropped[0].kind == store_alert::expired_dead_letters);
  CHECK(dropped[0].messages == 1);
}

TEST_CASE_FIXTURE(retention_stage, "retention: a recreated topic does not show retained messages") {
  put("%DLQ%billing", "old");
  expire();
  REQUIRE(store->remove_topic({"%DLQ%billing"}));
  put("%DLQ%billing", "new");
  expire();
  CHECK(all("%DLQ%billing") == texts{"new"});
  open();
  CHECK(all("%DLQ%billing") == texts{"new"});
}

TEST_CASE_FIXTURE(retention_stage,
                  "D23: a segment stays while its pending records cannot be written") {
  put_timer("late", now + 300 * day_ms);
  fill();
  flush(true);
  now += 4 * day_ms;
  directory.now.refused_below = retained_folder;
  CHECK_FALSE(store->clean(now, 4));
  CHECK(store->begin().value == 0);
  directory.now = {};
  clean();
  CHECK(store->begin().value > 0);
  CHECK(all(timer_topic) == texts{"late"});
}

TEST_CASE("D23: pending records survive failed deletions and power failures, in few files") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    retention_stage stage;
    std::int64_t sent = 0, consumed = 0;
    for (int round = 0; round < 12; ++round) {
      for (auto count = random() % 40; count > 0; --count)
        stage.put("%RETRY%g", "body " + std::to_string(sent++));
      consumed += static_cast<std::int64_t>(random()) % (sent - consumed + 1) / 2;
      stage.commit("g", "%RETRY%g", consumed);
      stage.fill();
      stage.flush(true);
      stage.now += 4 * day_ms;
      stage.directory.now.removals_fail_below =
        std::array{"", "commitlog", "retained"}[random() % 3];
      static_cast<void>(stage.store->clean(stage.now, 4, consumer_positions{stage.groups}));
      stage.directory.now = {};
      if (random() % 2 == 0) {
        stage.directory.lose_unsynced();
        stage.open();
      }
      REQUIRE(stage.bodies("%RETRY%g", 0, consumed)
              == numbered(static_cast<int>(consumed), static_cast<int>(sent)));
    }
    stage.open();
    stage.clean();
    CHECK(stage.directory.files(retained_folder)->size() <= 1);
  }
}

TEST_CASE_FIXTURE(retention_stage,
                  "D23: a jump of the wall clock expires nothing, also after a restart") {
  const std::chrono::steady_clock::time_point start{1h};
  put("orders", "young");
  fill();
  CHECK_FALSE(store->observe_clock(now, start));
  now += 365 * day_ms;
  CHECK(store->observe_clock(now, start + 1s));
  clean();
  open();
  now += 71 * hour_ms;
  clean();
  CHECK(all("orders") == texts{"young"});
  now += 2 * hour_ms;
  clean();
  CHECK(all("orders").empty());
}

TEST_CASE("clock_jumps: a jump that is corrected does not delay expiry") {
  const std::chrono::steady_clock::time_point start{1h};
  clock_jumps jumps;
  jumps.observe(0, start);
  jumps.observe(100 * day_ms, start + 1s);
  CHECK(jumps.age(0, 100 * day_ms) == 1'000);
  CHECK_FALSE(jumps.observe(2'000, start + 2s));
  CHECK(jumps.age(0, day_ms) == day_ms);
}

TEST_CASE_FIXTURE(retention_stage, "D23: a new replica gets the retained records") {
  put_timer("late", now + 300 * day_ms);
  put("%DLQ%billing", "dead");
  expire();
  retention_stage slave;
  const auto master = store->view()->compare({});
  REQUIRE(slave.store->begin_copy(
    {{}, 0, 0, master.log.epochs, true, master.log.begin, master.queue_starts, master.deletions}));
  const auto piece =
    store->view()->read_retained(*slave.store->append_retained({}), store->begin());
  REQUIRE(piece);
  const auto next = slave.store->append_retained(piece->bytes.span());
  REQUIRE(next);
  CHECK_FALSE(store->view()->read_retained(*next, store->begin()));
  CHECK_FALSE(slave.store->append_retained(piece->bytes.span()));
  CHECK(slave.all(timer_topic) == texts{"late"});
  CHECK(slave.all("%DLQ%billing") == texts{"dead"});
}

} // namespace message_store_retention_test
