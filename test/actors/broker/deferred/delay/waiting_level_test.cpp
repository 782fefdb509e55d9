#include <doctest/doctest.h>
#include <string>

#include "actors/broker/deferred/delay/waiting_level.hpp"
#include "messages/codec/properties.hpp"

namespace waiting_level_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

constexpr wall_time_ms start = 1'000'000'000;

/// The messages of a level's queue, as a pull brings them.
struct level_queue {
  byte_block::bytes records;
  std::int64_t first = 0;
  std::int64_t end = 0;

  explicit level_queue(std::int64_t from = 0) : first(from), end(from) {}
  level_queue& add(wall_time_ms stored, const std::string& topic = "orders", int queue = 0) {
    std::string block;
    append_property(block, "DELAY", "2");
    append_property(block, "REAL_TOPIC", topic);
    append_property(block, "REAL_QID", std::to_string(queue));
    draft d;
    d.topic = "SCHEDULE_TOPIC_XXXX";
    d.body = std::to_string(end);
    d.properties = block;
    std::vector<std::uint8_t> record;
    encode_draft(record, d);
    stamp_record(record, {{1}, {end}, {100 * end}, stored, 0, 0});
    records.insert(records.end(), record.begin(), record.end());
    ++end;
    return *this;
  }
  pulled_messages pulled() const {
    pulled_messages result;
    result.status = pull_status::found;
    result.next = {end};
    result.count = static_cast<std::int32_t>(end - first);
    result.records = byte_block{byte_block::bytes{records}};
    return result;
  }
};

std::vector<std::string> bodies(const std::vector<due_batch>& batches) {
  std::vector<std::string> result;
  for (const auto& batch : batches) {
    std::string all = batch.to.topic.value + std::to_string(batch.to.id.value) + ":";
    for_each_record(batch.drafts,
                    [&](const record_view& record) { all += " " + std::string{record.body}; });
    result.push_back(all);
  }
  return result;
}

using words = std::vector<std::string>;

} // namespace

TEST_CASE("T1: a message is due when its time is over, and not before") {
  waiting_level level{5s, {0}, start - 3'600'000};
  CHECK(level.is_empty());
  level.take(level_queue{}.add(start).add(start + 10).pulled());
  CHECK(level.wait(start) == 5s);
  CHECK(level.take_due(start + 4'999, 1'000'000, {}).empty());
  CHECK(level.wait(start + 4'999) == 1ms);
  CHECK(bodies(level.take_due(start + 5'000, 1'000'000, {})) == words{"orders0: 0"});
  CHECK(level.taken() == queue_offset{1});
  CHECK(bodies(level.take_due(start + 6'000, 1'000'000, {})) == words{"orders0: 1"});
  CHECK(level.taken() == queue_offset{2});
  CHECK(level.is_empty());
  CHECK(level.next() == queue_offset{2});
}

TEST_CASE("waiting_level: what is due goes in batches, a queue's messages in their order") {
  waiting_level level{5s, {0}, start - 3'600'000};
  level_queue queue;
  for (int i = 0; i < 6; ++i)
    queue.add(start, i % 3 == 0 ? "bills" : "orders", i % 2);
  level.take(queue.pulled());
  const auto batches = level.take_due(start + 5'000, 1'000'000, {});
  CHECK(bodies(batches) == words{"bills0: 0", "orders1: 1 5", "orders0: 2 4", "bills1: 3"});
  level.take(queue.pulled());
  CHECK(level.take_due(start + 5'000, 1, {}).size() == 6); // one does not fit to another
}

TEST_CASE("waiting_level: messages of a topic that was deleted since are left out") {
  waiting_level level{5s, {0}, start - 3'600'000};
  level.take(level_queue{}.add(start).add(start, "bills").add(start).pulled());
  topic_deletions deletions;
  deletions.log_ends["orders"] = {150}; // the last one is of the topic that was made again
  CHECK(bodies(level.take_due(start + 5'000, 1'000'000, deletions))
        == words{"bills0: 1", "orders0: 2"});
}

TEST_CASE(
  "T2: who begins to lead looks whether the last ones are there, and passes over old ones") {
  waiting_level level{5s, {1'200}, start};
  CHECK(level.next() == queue_offset{200});
  level_queue queue{200};
  queue.add(start - 3'600'000).add(start - 10'000).add(start - 10'000);
  level.take(queue.pulled());
  const auto batches = level.take_due(start, 1'000'000, {});
  REQUIRE(batches.size() == 2); // each by itself: the former leader may have made other batches
  CHECK(batches[0].may_be_there);
  CHECK(level.taken() == queue_offset{1'200});
  level.take(level_queue{1'200}.add(start - 7'200'000).add(start + 60'000).pulled());
  CHECK(level.take_due(start, 1'000'000, {}).size() == 1); // late, and never delivered
  const auto later = level.take_due(start + 65'000, 1'000'000, {});
  REQUIRE(later.size() == 1);
  CHECK_FALSE(later[0].may_be_there);
}

TEST_CASE("T1: when the clock was set back, messages wait for their level's time, and not longer") {
  waiting_level level{5s, {0}, start};
  level.take(level_queue{}.add(start + 3'600'000).add(start + 3'600'010).pulled());
  CHECK(level.wait(start) == 5s);
  CHECK(level.wait(start + 1'000) == 4s);
  CHECK(level.take_due(start + 4'999, 1'000'000, {}).empty());
  CHECK(level.take_due(start + 5'010, 1'000'000, {}).size() == 2);
}

TEST_CASE("waiting_level: a log that has lost its end takes the progress back with it") {
  waiting_level level{5s, {3'000}, start};
  pulled_messages shorter;
  shorter.status = pull_status::history_changed;
  shorter.next = {40};
  level.take(shorter);
  CHECK(level.next() == queue_offset{40});
  CHECK(level.taken() == queue_offset{40});
  CHECK(level.is_empty());
}

TEST_CASE(
  "waiting_level: after the clock was set back, messages wait together, and are looked for") {
  waiting_level level{10min, {20}, start};
  level_queue queue;
  for (wall_time_ms hour = 1; hour <= 30; ++hour)
    queue.add(start + hour * 3'600'000);
  level.take(queue.pulled());
  CHECK(level.wait(start) == 10min);
  const auto batches = level.take_due(start + 600'000, 1'000'000, {});
  REQUIRE(batches.size() == 10); // the progress counts the others
  CHECK(std::ranges::all_of(batches, &due_batch::may_be_there));
  CHECK(batches.back().not_before == log_position{2'900});
}

TEST_CASE("T2: the next messages are looked for if the clock went back by less than their delay") {
  constexpr wall_time_ms minute = 60'000;
  waiting_level level{2h, {0}, start + 60 * minute};
  level.take(level_queue{}.add(start).add(start + 1'000).add(start + 2 * minute).pulled());
  const auto batches = level.take_due(start + 122 * minute, 1'000'000, {});
  REQUIRE(batches.size() == 3);
  CHECK(batches[0].may_be_there);
  CHECK(batches[1].may_be_there);
  CHECK_FALSE(batches[2].may_be_there);
}

TEST_CASE("T2: a delivered message whose segment is gone is not looked for again") {
  waiting_level level{5s, {2}, start + 6'000};
  level.take(level_queue{}.add(start).add(start).add(start).pulled(), log_position{100});
  CHECK(bodies(level.take_due(start + 6'000, 1'000'000, {})) == words{"orders0: 1", "orders0: 2"});
  waiting_level undelivered{5s, {0}, start + 6'000};
  undelivered.take(level_queue{}.add(start).pulled(), log_position{100});
  CHECK(bodies(undelivered.take_due(start + 6'000, 1'000'000, {})) == words{"orders0: 0"});
}

} // namespace waiting_level_test
