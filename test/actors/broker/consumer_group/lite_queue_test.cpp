#include <doctest/doctest.h>
#include <random>

#include "actors/broker/consumer_group/lite_stage.hpp"

namespace lite_queue_test {

using namespace cafmq;
using namespace cafmq::test::lite;
using namespace std::chrono_literals;

TEST_CASE("lite_queue: of each subscribed lite topic one message is out at a time") {
  parent_stage s{{"a", "a", "b", "", "c", "b", "no good"}};
  s.subscribe({"a", "b"});
  CHECK(s.pop() == offsets{0, 2});
  CHECK(s.pop().empty());
  CHECK(s.settle(2));
  CHECK_FALSE(s.settle(2));
  CHECK(s.pop() == offsets{5});
  s.now += 60s;
  CHECK(s.pop() == offsets{0, 5});
  CHECK_FALSE(s.settle(0));
  CHECK(s.settle(0, pop_outcome::done, 2));
  CHECK(s.settle(5, pop_outcome::done, 2));
  CHECK(s.drain() == offsets{1});
  CHECK(s.queue.committed() == queue_offset{4}); // "c" waits for a subscriber
  s.subscribe({"c"});
  CHECK(s.drain() == offsets{4});
  CHECK(s.queue.committed() == queue_offset{7});
  CHECK(s.saved().size() == 1);
}

TEST_CASE("lite_queue: suspending and repeating do not count; failing leads to the dead letters") {
  parent_stage s{{"a", "a"}};
  s.subscribe({"a"});
  CHECK(s.pop(7) == offsets{0});
  CHECK(s.pop(7) == offsets{0});
  CHECK(s.settle(0, pop_outcome::suspended, 1, 5s));
  CHECK(s.pop(7).empty());
  s.now += 5s;
  s.queue.expire(s.now);
  s.offer();
  CHECK(s.queue.give_dead(1, s.now).count == 0);
  CHECK(s.pop() == offsets{0});
  CHECK(s.deliveries.at(0) == 1);
  CHECK(s.settle(0, pop_outcome::again));
  s.offer();
  CHECK(s.queue.give_dead(2, s.now).count == 0);
  CHECK(s.queue.give_dead(1, s.now).count == 1);
  CHECK(s.pop().empty());
  CHECK(s.settle(0, pop_outcome::done, 2));
  CHECK(s.pop() == offsets{1});
}

TEST_CASE("lite_queue: a member gets its own lite topics, whatever was read for others") {
  parent_stage s{{"a", "b"}};
  s.catch_up();
  const std::set<client_id> one{{"one"}}, two{{"two"}};
  const auto subscribers = [&](std::string_view name) { return name == "a" ? &one : &two; };
  s.subscribe({"a", "b"});
  s.queue.offer(subscribers, one);
  CHECK(s.queue.has_ready({.client = "one"}));
  CHECK_FALSE(s.queue.has_ready({.client = "two"}));
  s.queue.set_memory_tight(true);
  s.queue.drop_blocked();
  s.queue.offer(subscribers, two);
  const auto asked = s.queue.next_again();
  REQUIRE(asked);
  s.queue.take_again(*asked, s.read(*asked), s.now);
  CHECK(s.queue.give({.client = "one"}, s.now).count == 0);
  CHECK(s.queue.give({.client = "two"}, s.now).count == 1);
  CHECK(s.settle(1));
}

TEST_CASE("lite_queue: a restart keeps deliveries and backlogs, and does not scan again") {
  parent_stage s{{"idle", "a", "b", "a", "b"}};
  s.subscribe({"a", "b"});
  CHECK(s.pop() == offsets{1, 2});
  CHECK(s.settle(2));
  CHECK(s.drain() == offsets{4});
  const auto progress = s.saved();
  SUBCASE("with its own offset") {
    s.restart();
    s.reads = 0;
    CHECK(s.pop().empty());
    CHECK(s.reads == 0);
    CHECK(s.settle(1));
    s.subscribe({"a", "b", "idle"});
    CHECK(s.drain() == offsets{0, 3});
  }
  SUBCASE("with a newer offset") {
    s.restart({2}, progress);
    s.subscribe({"a", "b", "idle"});
    CHECK(s.drain() == offsets{3});
  }
}

TEST_CASE("lite_queue: progress from before the group was moved back does not count") {
  parent_stage s{{"a", "a"}};
  s.subscribe({"a"});
  s.drain();
  s.restart({1}, s.saved());
  CHECK(s.drain() == offsets{1});
}

TEST_CASE("lite_queue: in any order of steps each message is finished once, in order") {
  for (unsigned seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    const names all{"a", "b", "c"};
    parent_stage s;
    s.read_count_max = 3;
    std::map<std::string, offsets> sent, finished;
    for (int step = 0; step < 300; ++step) {
      const auto& name = all[random() % all.size()];
      const auto action = random() % 10;
      if (action < 2) {
        sent[name].push_back(std::ssize(s.topics));
        s.topics.push_back(name);
      }
      if (action == 2) s.subscribe({name, all[random() % all.size()]});
      if (action == 3) random() % 2 == 0 ? s.restart() : static_cast<void>(s.queue.trim({0}, 0));
      if (action == 4) s.now += 40s;
      if (action >= 5 && action < 8) s.read_once(action == 5);
      if (action < 8) continue;
      const auto given = s.give();
      for (std::size_t i = 0; i < given.size(); ++i)
        if (random() % 4 != 0 && s.settle(given[i], pop_outcome::done, s.deliveries[i]))
          finished[s.topic_at(given[i])].push_back(given[i]);
    }
    s.now += 60s;
    s.subscribe(all);
    for (const auto offset : s.drain())
      finished[s.topic_at(offset)].push_back(offset);
    CHECK(finished == sent);
  }
}

} // namespace lite_queue_test
