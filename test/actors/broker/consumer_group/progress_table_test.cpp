#include <doctest/doctest.h>

#include "actors/broker/consumer_group/progress_table.hpp"

using namespace std::chrono_literals;

namespace cafmq::progress_table_test::progress_table_test {
namespace {

constexpr progress_table::time_point start{1h};
constexpr wall_time_ms stored_at = 1'000'000;
const local_queue orders{{"orders"}, {0}};

group_queue at(std::int64_t committed, std::int64_t max) {
  return {orders, {}, {committed}, {max}, {0}};
}

TEST_CASE("progress_table: the age of the message that waits longest is asked for once") {
  progress_table table{start};
  CHECK(table.unknown_ages({at(7, 7)}).empty()); // nothing waits
  const auto unknown = table.unknown_ages({at(5, 7)});
  CHECK(unknown == std::vector<queue_position>{{orders, {5}}});
  table.learn(unknown, {stored_at});
  CHECK(table.unknown_ages({at(5, 9)}).empty());
  CHECK(table.unknown_ages({at(6, 9)}).size() == 1);
  auto queue = at(5, 9);
  table.describe(queue, start + 10s, stored_at + 3'000);
  CHECK(queue.waiting_since == stored_at);
}

TEST_CASE("progress_table: a group stands still since its last commit, while messages wait") {
  progress_table table{start};
  table.moved(orders, start + 10s);
  table.learn({{orders, {5}}}, {stored_at});
  auto queue = at(5, 7);
  SUBCASE("they have waited for longer") {
    table.describe(queue, start + 15s, stored_at + 60'000);
    CHECK(queue.unmoved_ms == 5'000);
  }
  SUBCASE("they came later") {
    table.describe(queue, start + 1h, stored_at + 60'000);
    CHECK(queue.unmoved_ms == 60'000);
  }
  SUBCASE("the wall clock was set back") {
    table.describe(queue, start + 15s, stored_at - 60'000);
    CHECK(queue.unmoved_ms == 0);
  }
  SUBCASE("none waits") {
    queue = at(7, 7);
    table.describe(queue, start + 1h, stored_at + 60'000);
    CHECK(queue.unmoved_ms == 0);
    CHECK(queue.waiting_since == 0);
  }
}

TEST_CASE("progress_table: a topic that is made again begins anew") {
  progress_table table{start};
  table.learn({{orders, {0}}}, {stored_at});
  table.forget({"orders"});
  CHECK(table.unknown_ages({at(0, 1)}).size() == 1);
}

TEST_CASE("progress_table: messages that members have got still wait, but are not ready") {
  progress_table table{start};
  group_description group;
  auto& queue = group.queues.emplace_back(at(5, 9));
  const auto look = [&](std::int64_t given) {
    queue.given = {given};
    const auto unknown = table.unknown_ages({queue});
    std::vector<wall_time_ms> times;
    for (const auto& message : unknown)
      times.push_back(stored_at + message.offset.value);
    table.learn(unknown, times);
    CHECK(table.unknown_ages({queue}).empty());
    table.describe(queue, start, stored_at);
    sum_up_queues(group);
    CHECK(group.summary.waiting_since == stored_at + 5);
    return group.summary.topics.at(0);
  };
  CHECK(look(0).ready == 4);
  CHECK(look(7).ready == 2);
  CHECK(look(8).ready_since == stored_at + 8);
  CHECK(look(9).ready_since == 0);
  CHECK(look(12).ready == 0); // the log has lost its end
}

TEST_CASE("group_description: the summary counts what all queues say") {
  group_description group;
  group.queues = {at(5, 7), at(7, 7), at(no_offset.value, 10)};
  group.queues[0].waiting_since = stored_at + 1;
  group.queues[0].unmoved_ms = 60'000;
  group.queues[2].waiting_since = stored_at;
  group.queues[2].unmoved_ms = 59'999;
  sum_up_queues(group);
  CHECK(group.summary.lag == 12);
  CHECK(group.summary.waiting_since == stored_at);
  CHECK(group.summary.stuck_queues == 1);
}

TEST_CASE("group_queue: messages that retention has deleted do not wait") {
  group_queue queue{orders, {}, {3}, {10}, {8}};
  CHECK(queue.lag() == 2);
  queue.committed = {12}; // a tool has set it beyond the end
  CHECK(queue.lag() == 0);
}

} // namespace
} // namespace cafmq::progress_table_test::progress_table_test
