#include <doctest/doctest.h>

#include "actors/broker/store/alert_table.hpp"
#include "actors/broker/store/store_stalls.hpp"
#include "support/retention_stage.hpp"

namespace store_stalls_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;

namespace {

struct stall_stage : retention_stage {
  std::vector<store_alert::type> kinds(wall_time_ms next_timer = 0) {
    std::vector<store_alert::type> result;
    for (const auto& one : store->stalls(consumer_positions{groups}, now, next_timer))
      result.push_back(one.kind);
    backlog_search search;
    REQUIRE(
      search.advance(*store->contents(), consumer_positions{groups}, store->jumps(), now, 10));
    for (const auto& one : search.found())
      result.push_back(one.kind);
    return result;
  }
};

} // namespace

TEST_CASE_FIXTURE(stall_stage, "D26: overdue timers and levels are stalls") {
  CHECK(kinds(now - 59'000).empty());
  CHECK(kinds(now - 61'000) == std::vector{store_alert::overdue_timers});
  put_waiting(schedule_topic, "two hours", {}, 17);
  now += 2 * hour_ms;
  CHECK(kinds().empty());
  now += 61'000;
  CHECK(kinds() == std::vector{store_alert::overdue_delays});
}

TEST_CASE_FIXTURE(stall_stage, "D26: a retry that nobody reads is a stall until it is consumed") {
  put("%RETRY%billing", "again");
  commit("billing", "%RETRY%billing", 0);
  CHECK(kinds().empty());
  expire();
  CHECK(kinds() == std::vector{store_alert::unread_retries});
  commit("billing", "%RETRY%billing", 1);
  CHECK(kinds().empty());
}

TEST_CASE_FIXTURE(stall_stage, "D26: dead letters are announced a week before they expire") {
  put("%DLQ%billing", "dead");
  expire(22 * day_ms);
  CHECK(kinds().empty());
  now += 2 * day_ms;
  CHECK(kinds() == std::vector{store_alert::expiring_dead_letters});
  commit("billing", "%DLQ%billing", 1);
  CHECK(kinds().empty());
}

TEST_CASE_FIXTURE(stall_stage, "D26: a search in slices counts each queue once") {
  for (const std::string group : {"a", "b", "c"}) {
    put("%DLQ%" + group, "dead");
    put("%RETRY%" + group, "again");
    commit(group, "%RETRY%" + group, 0);
  }
  now += 24 * day_ms;
  backlog_search search;
  int slices = 1;
  while (!search.advance(*store->contents(), consumer_positions{groups}, store->jumps(), now, 2))
    REQUIRE(++slices < 10);
  CHECK(slices == 4);
  REQUIRE(search.found().size() == 2);
  for (const auto& one : search.found())
    CHECK(one.messages == 3);
}

TEST_CASE("D26: a stall is reported once, and a drop is a problem for a day") {
  alert_table alerts;
  const alert_table::time_point now{1h};
  const store_alert overdue{store_alert::overdue_timers, 1, "late"};
  CHECK(alerts.set_stalls({overdue}).empty());
  CHECK(alerts.set_stalls({overdue}).size() == 1);
  CHECK(alerts.set_stalls({overdue}).empty());
  CHECK(alerts.all(now).size() == 1);
  alerts.set_stalls({});
  alerts.add_drop({store_alert::expired_unread, 2, "gone"}, now);
  alerts.add_drop({store_alert::expired_unread, 3, "gone"}, now);
  CHECK(alerts.all(now + 23h).at(0).sentence == "5 dropped: gone");
  CHECK(alerts.all(now + 25h).at(0).sentence.empty());
  CHECK(alerts.all(now + 25h).at(0).messages == 5);
}

} // namespace store_stalls_test
