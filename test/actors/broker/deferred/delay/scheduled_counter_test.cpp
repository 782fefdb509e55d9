#include <doctest/doctest.h>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/deferred/delay/scheduled_counter.hpp"
#include "messages/codec/properties.hpp"

namespace scheduled_counter_test {

using namespace cafmq;

struct timers {
  std::vector<std::string> stored; ///< the properties, by offset and position
  std::set<std::int64_t> finished, corrupt;
  topic_deletions deletions;
  scheduled_counter counter;
  std::size_t reads = 0;

  void add(const std::string& topic, const std::string& id, bool is_recall = false) {
    auto& properties = stored.emplace_back();
    append_property(properties, "TIMER_OUT_MS", "1800000000000");
    if (is_recall) return append_property(properties, "TIMER_DEL_UNIQKEY", topic + "+" + id);
    append_property(properties, "REAL_TOPIC", topic);
    append_property(properties, property::unique_key, id);
  }

  void finish(std::int64_t offset) {
    finished.insert(offset);
    counter.finish({offset});
  }

  delayed_count count() {
    const auto first_open = [this](queue_offset from) {
      while (finished.contains(from.value))
        from = from + 1;
      return from;
    };
    const auto read = [this](std::span<const queue_offset> offsets, const auto& visit) {
      std::size_t done = 0;
      for (; done < offsets.size() && !corrupt.contains(offsets[done].value); ++done, ++reads) {
        record_view record;
        record.offset = offsets[done];
        record.position = {offsets[done].value};
        record.properties = stored[static_cast<std::size_t>(offsets[done].value)];
        visit(record);
      }
      return done;
    };
    return counter.count({{std::ssize(stored)}, deletions, first_open, read},
                         std::ssize(stored) - std::ssize(finished));
  }
};

TEST_CASE_FIXTURE(timers, "scheduled_counter: recalls and what they recall do not count") {
  for (const auto* id : {"a", "b", "c"})
    add("orders", id);
  add("%RETRY%billing", "a");
  CHECK(count().scheduled == 3);
  for (const auto* id : {"a", "a", "unknown"})
    add("orders", id, true);
  CHECK(count().scheduled == 2);
  CHECK(count().retries == 1);
  CHECK(count().messages == 7);
  finish(1);
  CHECK(count().scheduled == 1);
  CHECK(reads == 7);
}

TEST_CASE_FIXTURE(timers, "scheduled_counter: a deletion drops only the topic's earlier timers") {
  add("orders", "counted before");
  add("bills", "other");
  CHECK(count().scheduled == 2);
  add("orders", "not read before");
  deletions.log_ends["orders"] = {3};
  add("orders", "of the new topic");
  CHECK(count().scheduled == 2);
  deletions.log_ends["orders"] = {4};
  CHECK(count().scheduled == 1);
}

TEST_CASE_FIXTURE(timers, "scheduled_counter: it reads in steps, and past a corrupt record") {
  for (std::size_t i = 0; i < scheduled_counter::reads_max; ++i)
    add("orders", std::to_string(i));
  add("orders", "7", true);
  corrupt.insert(3);
  CHECK(count().scheduled == std::ssize(stored));
  CHECK(counter.has_backlog());
  CHECK(count().scheduled == std::ssize(stored) - 2);
  CHECK_FALSE(counter.has_backlog());
}

} // namespace scheduled_counter_test
