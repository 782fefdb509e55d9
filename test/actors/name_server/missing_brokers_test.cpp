#include <doctest/doctest.h>

#include "actors/name_server/missing_brokers.hpp"

using namespace std::chrono_literals;

namespace cafmq::missing_brokers_test {
namespace {

const missing_brokers::time_point start{};

broker_key member(std::string name, std::int64_t id = 0) {
  return {{"c"}, {name}, id, name + ":10911"};
}

missing_brokers::queues_by_topic orders_on(const std::string& broker) {
  return {{{"orders"}, {{broker}, 4, 4, 6}}};
}

std::vector<std::string> topics_of(const missing_brokers& missing) {
  std::vector<std::string> result;
  missing.for_each_queue([&](const topic_name& topic, const queue_route& queues) {
    result.push_back(topic.value + "@" + queues.broker.value);
  });
  return result;
}

using words = std::vector<std::string>;

TEST_CASE("missing_brokers: a missed broker is listed with its time, and its queues are known") {
  missing_brokers missing{72h};
  missing.add(member("a"), orders_on("a"), start);
  CHECK(missing.all(start + 4min)
        == std::vector<missing_broker>{{{"c"}, {"a"}, 0, "a:10911", 240'000}});
  CHECK(missing.with({"orders"}, start).size() == 1);
  CHECK(missing.with({"bills"}, start).empty());
  CHECK(topics_of(missing) == words{"orders@a"});
}

TEST_CASE("missing_brokers: one that is back is not missing, nor are its queues") {
  missing_brokers missing{72h};
  missing.add(member("a"), orders_on("a"), start);
  CHECK(missing.remove({"a"}, 0));
  CHECK(missing.all(start).empty());
  CHECK(topics_of(missing).empty());
  CHECK_FALSE(missing.remove({"a"}, 0));
}

TEST_CASE("missing_brokers: a slave may return with another id, but a master needs a successor") {
  missing_brokers missing{72h};
  missing.add(member("a", 2), {}, start);
  missing.remove_returned(member("a", 0));
  CHECK(missing.all(start).empty());
  missing.add(member("a", 0), {}, start);
  missing.remove_returned(member("a", 2));
  CHECK(missing.all(start).size() == 1);
}

TEST_CASE("missing_brokers: queues come back with the master, not with a slave") {
  missing_brokers missing{72h};
  missing.add(member("a"), {}, start);
  missing.add(member("a", 1), orders_on("a"), start);
  CHECK(missing.remove({"a"}, 1));
  CHECK(topics_of(missing) == words{"orders@a"});
  CHECK(missing.remove({"a"}, 0));
  CHECK(topics_of(missing).empty());
}

TEST_CASE("missing_brokers: each is remembered for the timeout, with 0 for no time at all") {
  missing_brokers missing{10min};
  missing.add(member("a"), orders_on("a"), start);
  missing.add(member("b"), orders_on("b"), start + 1min);
  missing.expire(start + 10min);
  CHECK(missing.all(start + 10min).size() == 2);
  missing.expire(start + 10min + 1ms);
  CHECK(topics_of(missing) == words{"orders@b"});
  missing_brokers none{0ms};
  none.add(member("a"), orders_on("a"), start);
  CHECK(none.all(start).empty());
}

TEST_CASE("missing_brokers: beyond the limit the longest missing one is forgotten") {
  missing_brokers missing{72h};
  for (std::size_t i = 0; i <= missing_brokers::names_max; ++i)
    missing.add(member("b" + std::to_string(i)), {}, start + i * 1s);
  CHECK(missing.all(start + 1h).size() == missing_brokers::names_max);
  CHECK_FALSE(missing.remove({"b0"}, 0));
  CHECK(missing.remove({"b1"}, 0));
}

} // namespace
} // namespace cafmq::missing_brokers_test
