#include <doctest/doctest.h>

#include "support/size_stage.hpp"

namespace size_expiry_test {

using namespace cafmq;
using namespace cafmq::test;

TEST_CASE_FIXTURE(size_stage, "size_expiry: by default only consumed messages expire") {
  add(100);
  limit_to(30);
  const auto unconsumed = [&] {
    unit_budget budget = 1'000;
    return backlog_of(*store->contents(), positions(), {"orders"}, budget).bytes / record_bytes;
  };
  apply_limits();
  CHECK(start() == 0); // nobody has consumed them
  CHECK(unconsumed() == 100);

  groups = {{{"billing"}, {{{{"orders"}, {0}}, {100}}}}, {{"slow"}, {{{{"orders"}, {0}}, {20}}}}};
  apply_limits();
  CHECK(start() == 20);
  CHECK(unconsumed() == 80);

  commit("slow", "orders", 95);
  apply_limits();
  CHECK(start() == 70);
  CHECK(unconsumed() == 5);
  CHECK(size() == 30 * record_bytes);
  CHECK(expiry.take_dropped().empty());

  commit("late", "orders", 60); // it began on a master whose start had not moved as far
  apply_limits();
  CHECK(start() == 60);
}

TEST_CASE_FIXTURE(size_stage, "size_expiry: the oldest messages of all queues expire first") {
  apply_limits();
  add(90, 3);
  groups = {{{"billing"},
             {{{{"orders"}, {0}}, {5}}, {{{"orders"}, {1}}, {30}}, {{{"orders"}, {2}}, {30}}}}};
  limit_to(29, true);
  CHECK(apply_limits(10) > 5);
  CHECK(std::vector{start(0), start(1), start(2)} == std::vector<std::int64_t>{21, 20, 20});
  CHECK(all("orders", 1).front() == "1061");
  CHECK(expiry.take_dropped().at(0).messages == 16);

  restart();
  CHECK(size() == 29 * record_bytes);
  CHECK(expiry.take_dropped().empty());

  limit_to(60, true);
  apply_limits();
  CHECK(size() == 60 * record_bytes);
  policies.size_limits.clear();
  apply_limits();
  CHECK(size() == 90 * record_bytes);
}

TEST_CASE_FIXTURE(size_stage, "size_expiry: the newest message stays") {
  add(5);
  policies.size_limits[{"orders"}] = {record_bytes / 2, true};
  apply_limits();
  CHECK(all("orders") == std::vector<std::string>{"1004"});
}

TEST_CASE_FIXTURE(size_stage, "size_expiry: it frees the disk, and spares all other messages") {
  put("other", "unread");
  put("%RETRY%billing", "retry");
  put("%DLQ%billing", "dead");
  const auto timer = put_timer("timer", now + day_ms);
  const auto timer_bytes = store->end() - timer.first_position;
  add(1'000);
  commit("billing", "orders", 3);
  groups.back().popped = {{.queue = {{"orders"}, {0}}, .next = {4}, .open = {{{3}}}}};
  limit_to(50, true);
  run_rounds();
  CHECK(start() == 950);
  CHECK(bodies("orders", 0, 3).front() == "1003");

  commit("billing", "orders", 950);
  for (int i = 0; i < 3; ++i)
    run_rounds();
  CHECK(store->end() - store->begin() + store->retained_bytes() < 150 * record_bytes);
  restart();
  CHECK(size() == 50 * record_bytes + timer_bytes);
  CHECK(all("orders").size() == 50);
  for (const auto* topic : {"other", "%RETRY%billing", "%DLQ%billing"})
    CHECK_MESSAGE(all(topic).size() == 1, topic);
  CHECK(all(timer_topic).size() == 1);
}

} // namespace size_expiry_test
