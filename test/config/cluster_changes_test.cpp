#include <doctest/doctest.h>

#include "config/cluster_changes.hpp"
#include "support/mutated_text.hpp"

namespace cluster_changes_test {

using namespace cafmq;

TEST_CASE("cluster_changes: only keys that can hold for a cluster are recorded") {
  const change_settings wanted{{"deleteWhen=03;04", "drainTo=b", "logLevel=debug", "x"},
                               {"slaveTimeout", "brokerPermission"}};
  CHECK(changes_in(wanted, 7)
        == cluster_changes{{"store.deleteWhen", {7, "03;04"}}, {"broker.slaveTimeout", {7, {}}}});
  CHECK(time_after(changes_in(wanted, 7), 3) == 8);
}

TEST_CASE("cluster_changes: a topic takes each change once, and keeps its read queues") {
  topic_config topic;
  const cluster_changes fewer{{topic_field::read_queues, {5, "2"}},
                              {topic_field::write_queues, {5, "2"}}};
  apply_missed_changes(topic, fewer);
  CHECK(topic.read_queues == 4);
  CHECK(topic.write_queues == 2);
  topic.write_queues = 3; // on this broker only
  apply_missed_changes(topic, fewer);
  apply_missed_changes(topic, {{topic_field::write_queues, {4, "1"}}});
  CHECK(topic.write_queues == 3);
}

TEST_CASE("cluster_changes: whatever is read from damaged text can be written and read again") {
  const cluster_changes some{{"a", {1'800'000'000'000, "x;\"y\""}}, {"b", {2, {}}}};
  const auto text = write_cluster_changes(some);
  CHECK(read_cluster_changes(text) == some);
  for (unsigned seed = 0; seed < 20'000; ++seed) {
    const auto found = read_cluster_changes(test::mutated_text(text, seed));
    REQUIRE_MESSAGE(read_cluster_changes(write_cluster_changes(found)) == found, seed);
  }
}

} // namespace cluster_changes_test
