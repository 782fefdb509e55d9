#include <doctest/doctest.h>

#include "actors/rules/offset_reset.hpp"

using namespace cafmq;

TEST_CASE("offset_reset: a group lands within the queue, and only in the chosen queues") {
  using to = group_target::to;
  const auto plan = [](const group_target& target) {
    return plan_reset(target, {{"orders"}, {"a"}, {1}}, {{10}, {20}});
  };
  const auto offset = [&](const group_target& target) {
    return std::get<queue_offset>(plan(target)).value;
  };
  CHECK(offset({to::first}) == 10);
  CHECK(offset({to::last}) == 20);
  CHECK(offset({to::offset, 3}) == 10);
  CHECK(offset({to::offset, 15}) == 15);
  CHECK(offset({to::offset, 99}) == 20);
  CHECK(offset({.queue = queue_id{2}}) == no_offset.value);
  CHECK(offset({.broker = broker_name{"b"}}) == no_offset.value);
  CHECK(std::get<search_offset>(plan({to::time, 7})).timestamp == 7);
  CHECK(std::get<fetch_offsets>(plan({to::group, 0, {"other"}})).group.value == "other");
}
