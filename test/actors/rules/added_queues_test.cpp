#include <doctest/doctest.h>

#include "actors/client/consumer/consumer_machine.hpp"
#include "actors/rules/added_queues.hpp"
#include "messages/local_reads.hpp"

namespace cafmq::added_queues_test {

topic_config topic(const std::string& name, std::int32_t queues, wall_time_ms created = 1) {
  return {{name}, 1, queues, permission::read_write, 0, false, {}, created};
}

TEST_CASE("added_queues: only the readers of a topic get offsets, and keep those that they have") {
  const auto before = topic("orders", 2);
  const auto added = added_queues(&before, topic("orders", 4));
  const auto starts = missing_starts({{"billing"}, {{{{"orders"}, {2}}, {7}}}}, added);
  REQUIRE(starts.size() == 1);
  CHECK(starts[0].queue.id.value == 3);
  CHECK(starts[0].offset.value == 0);
  CHECK(missing_starts({{"other"}, {{{{"bills"}, {0}}, {7}}}}, added).empty());
  CHECK(added_queues(&before, topic("orders", 1)).empty());
}

TEST_CASE("added_queues: a topic was added later unless one command created it on both brokers") {
  const auto found =
    topics_added_later({topic("a", 1, 9'000), topic("b", 1, 9'000), topic("c", 1, 9'000)},
                       {topic("a", 1, 8'990), topic("b", 1, 5'000)});
  REQUIRE(found.size() == 1);
  CHECK(found[0].topic.value == "b");
}

TEST_CASE("added_queues: a broadcasting consumer that resumes reads them from the start") {
  consumer_setup setup{{}, {"one"}, {{{"orders"}}, {{"bills"}}}};
  setup.config.consumer_group = "caches";
  setup.config.model = message_model::broadcasting;
  const auto machine = std::move(*consumer_machine::make(setup));
  const message_queue old{{"orders"}, {"a"}, {0}}, added{{"orders"}, {"a"}, {1}};
  machine->start({{old, {7}, {}}}, {});
  machine->link_up({"a"}, {});
  machine->topic_queues({"orders"}, {old, added}, {});
  machine->topic_queues({"bills"}, {{{"bills"}, {"a"}, {0}}}, {});
  std::vector<std::int64_t> starts;
  for (const auto& effect : machine->take_effects())
    if (const auto* asked = std::get_if<ask_about_queue>(&effect)) {
      const auto* pull = std::get_if<pull_messages>(&asked->request);
      starts.push_back(pull != nullptr ? pull->from.value : -1);
    }
  CHECK(starts == std::vector<std::int64_t>{7, 0, -1});
}

} // namespace cafmq::added_queues_test
