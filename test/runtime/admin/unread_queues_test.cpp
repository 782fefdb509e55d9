#include <doctest/doctest.h>

#include "runtime/admin/unread_queues.hpp"

namespace unread_queues_test {

using namespace cafmq;
using administration::unread_messages_in;

namespace {

const topic_name orders{"orders"};
const broker_name broker{"a"};

/// Ten messages in each of four queues.
topic_stats stored() {
  topic_stats stats;
  for (std::int32_t id = 0; id < 4; ++id)
    stats.queues.push_back({{id}, {{0}, {10}, 0, 0}});
  return stats;
}

group_description billing(std::int32_t queue, std::int64_t committed, std::string owner = "c1") {
  group_description group;
  group.summary.group = {"billing"};
  group.queues.push_back({{orders, {queue}}, {std::move(owner)}, {committed}, {10}, {0}});
  return group;
}

} // namespace

TEST_CASE("unread_queues: what a group has not consumed of the queues that go is unread") {
  const auto unread =
    unread_messages_in(orders, broker, stored(), {billing(2, 4), billing(3, 10)}, {2, 4});
  REQUIRE(unread.size() == 1);
  CHECK(unread.front() == unread_messages{{orders, broker, {2}}, 6, {"billing"}, {"c1"}});
}

TEST_CASE("unread_queues: messages that no group has ever asked for are unread, too") {
  const auto unread = unread_messages_in(orders, broker, stored(), {billing(2, 10)}, {2, 4});
  REQUIRE(unread.size() == 1);
  CHECK(unread.front() == unread_messages{{orders, broker, {3}}, 10});
}

TEST_CASE("unread_queues: nothing waits in empty queues, nor in those that stay") {
  topic_stats empty;
  empty.queues.push_back({{2}, {{7}, {7}, 0, 0}});
  CHECK(unread_messages_in(orders, broker, empty, {}, {2, 4}).empty());
  CHECK(unread_messages_in(orders, broker, stored(), {billing(1, 0)}, {4, 8}).empty());
}

TEST_CASE("unread_queues: a pop that has outlived its queue's messages is unread") {
  topic_stats expired;
  expired.queues.push_back({{2}, {{10}, {10}, 0, 0}});
  const auto unread = unread_messages_in(orders, broker, expired, {billing(2, 9)}, {2, 4});
  REQUIRE(unread.size() == 1);
  CHECK(unread.front() == unread_messages{{orders, broker, {2}}, 1, {"billing"}, {"c1"}});
}

TEST_CASE("unread_queues: a message that groups cannot see yet is unread") {
  topic_stats longer;
  longer.queues.push_back({{2}, {{0}, {11}, 0, 0}});
  const auto unread = unread_messages_in(orders, broker, longer, {billing(2, 10)}, {2, 4});
  REQUIRE(unread.size() == 1);
  CHECK(unread.front() == unread_messages{{orders, broker, {2}}, 1, {"billing"}, {"c1"}});
}

} // namespace unread_queues_test
