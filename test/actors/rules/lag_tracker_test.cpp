// test/simulation/lag_model_test.cpp compares whole brokers with a model.
#include <doctest/doctest.h>

#include "actors/rules/lag_tracker.hpp"

using namespace std::chrono_literals;

namespace cafmq::lag_tracker_test {

constexpr lag_tracker::time_point start{1h};
constexpr wall_time_ms stored_at = 1'000'000; ///< plus the offset
const local_queue orders{{"orders"}, {0}};

struct tracked {
  published_group group{{}, {{orders, {.committed = {5}, .last_progress = start}}}};
  published_queue& queue = group.queues.at(orders);
  lag_group_facts facts;
  lag_topic_facts topic;
  queue_bounds bounds{{0}, {9}};
  lag_tracker tracker;
  std::size_t time_reads = 0;

  /// Scans select nothing.
  reported_group look(std::chrono::seconds later = 0s, wall_time_ms wall = stored_at + 600'000) {
    tracker.update(std::make_shared<published_group>(group), facts,
                   {[this](const local_queue&) { return bounds; },
                    {},
                    [this](const topic_name&) { return topic; }});
    auto budget = INT64_MAX;
    for (const auto& one : tracker.next_scans(budget))
      one.learn(std::vector<queue_offset>{});
    for (const auto& one : tracker.unknown_times()) {
      tracker.learn_time(one, stored_at + one.offset.value);
      ++time_reads;
    }
    return tracker.report(start + later, wall);
  }
};

TEST_CASE_FIXTURE(tracked, "lag_tracker: an age is read once in each life of a topic") {
  CHECK(look().group.summary.waiting_since == stored_at + 5);
  bounds.max = {20};
  look();
  CHECK(time_reads == 1);
  ++topic.created;
  look();
  CHECK(time_reads == 2);
}

TEST_CASE_FIXTURE(tracked, "lag_tracker: a group stands still only while messages wait") {
  CHECK(look(59s).group.summary.stuck_queues == 0);
  CHECK(look(60s).group.summary.stuck_queues == 1);
  CHECK(look(1h, stored_at + 3'005).group.queues.at(0).unmoved_ms == 3'000);
  CHECK(look(1h, stored_at - 60'000).group.queues.at(0).unmoved_ms == 0); // the clock was set back
  queue.committed = bounds.max;
  CHECK(look(1h).group.queues.at(0).unmoved_ms == 0);
}

TEST_CASE_FIXTURE(tracked, "lag_tracker: pulled messages still wait, but are not ready") {
  const auto after = [&](std::int64_t given) {
    queue.given = {given};
    CHECK(look().group.summary.lag == 4);
    return look().group.summary.topics.at(0);
  };
  CHECK(after(0).ready == 4);
  CHECK(after(7).ready == 2);
  CHECK(after(8).ready_since == stored_at + 8);
  CHECK(after(9).ready_since == 0);
  CHECK(after(12).ready == 0); // the log has lost its end
}

TEST_CASE_FIXTURE(tracked, "lag_tracker: a sample without a match is not a lag of 0") {
  bounds.max = {1'000'000};
  facts.filters = {{orders.topic, "a = 1", 0, expression_type::sql92}};
  const auto sampled = look();
  CHECK(sampled.group.summary.lag == 1);
  CHECK(sampled.group.summary.waiting_since > stored_at);
  CHECK(sampled.details.accuracy == lag_accuracy::estimated);
  CHECK(sampled.details.at_most() > 980'000);
  facts.filters = {{orders.topic, "paid"}};
  CHECK(look().group.summary.lag == 0);
  CHECK(look().details.accuracy == lag_accuracy::exact);
}

TEST_CASE_FIXTURE(tracked, "lag_tracker: a dropped topic counts only for the upper bound") {
  group.dropped_topics = {orders.topic};
  const auto found = look(1h);
  CHECK(found.group.summary.lag == 0);
  CHECK(found.group.summary.stuck_queues == 0);
  CHECK(found.details.at_most() == 4);
}

TEST_CASE_FIXTURE(tracked, "lag_tracker: an open pop counts after its segment has expired") {
  queue.pops = unfinished_pops{.hidden = {1, 1, true, queue_offset{5}}, .next = {6}};
  queue.first_retained = {5};
  bounds.min = {8};
  CHECK(look().group.summary.lag == 2);
  queue.pops->is_rest_retained = true;
  CHECK(look().group.summary.lag == 4);
}

} // namespace cafmq::lag_tracker_test
