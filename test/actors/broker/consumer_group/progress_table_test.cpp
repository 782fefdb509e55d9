#include <doctest/doctest.h>

#include "actors/broker/consumer_group/progress_table.hpp"
#include "messages/admin/group_queue.hpp"

using namespace std::chrono_literals;

namespace cafmq::progress_table_test::progress_table_test {
namespace {

constexpr progress_table::time_point start{1h};
const local_queue orders{{"orders"}, {0}};

TEST_CASE("progress_table: a topic that is made again begins anew") {
  progress_table table{start};
  table.consumed(orders, {2}, {5}, start + 10s);
  CHECK(table.last_moved(orders) == start + 10s);
  CHECK(table.consumed(start + 10s).at(orders.topic).total == 3);
  const auto validity = table.validity();
  CHECK_FALSE(validity.expired());
  table.forget(orders.topic);
  CHECK(table.last_moved(orders) == start);
  CHECK(validity.expired());
}

TEST_CASE("group_queue: messages that retention has deleted do not wait") {
  group_queue queue{orders, {}, {3}, {10}, {8}};
  CHECK(queue.lag() == 2);
  queue.committed = {12}; // a tool has set it beyond the end
  CHECK(queue.lag() == 0);
}

} // namespace
} // namespace cafmq::progress_table_test::progress_table_test
