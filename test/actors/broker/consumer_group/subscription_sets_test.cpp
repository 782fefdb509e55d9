#include <doctest/doctest.h>

#include "actors/broker/consumer_group/subscription_sets.hpp"

namespace cafmq::subscription_sets_test::subscription_sets_test {
namespace {

std::vector<subscription> to(std::string topic, std::string expression = "*") {
  return {{{std::move(topic)}, std::move(expression), 0}};
}

TEST_CASE("subscription_sets: members that subscribe alike have one set") {
  subscription_sets sets;
  CHECK_FALSE(sets.set({"a"}, to("orders", "paid || shipped")));
  CHECK_FALSE(sets.set({"b"}, to("orders", "shipped||paid")));
  CHECK(sets.size() == 1);
  CHECK(sets.of({"b"}) == "orders (paid || shipped)");
  CHECK(sets.disagreement({"g"}, {"a"}).empty());
}

TEST_CASE("subscription_sets: the first to differ is told of once, with both subscriptions") {
  subscription_sets sets;
  sets.set({"a"}, to("orders"));
  CHECK(sets.set({"b"}, to("orders", "paid")));
  CHECK_FALSE(sets.set({"b"}, to("orders", "paid"))); // its next heartbeat
  CHECK_FALSE(sets.set({"c"}, to("orders", "paid"))); // nothing new
  CHECK(sets.size() == 2);
  CHECK(sets.disagreement({"g"}, {"b"})
        == "members of group g subscribe to different messages, so messages are lost: b subscribes "
           "to orders (paid), a to orders; give all members of a group the same subscriptions");
  CHECK(sets.disagreement({"g"}, {"a"}).find("a subscribes to orders, b to orders (paid)")
        != std::string::npos);
}

TEST_CASE("subscription_sets: it is over when the last one that differs has changed or left") {
  subscription_sets sets;
  sets.set({"a"}, to("orders"));
  sets.set({"b"}, to("bills"));
  sets.set({"b"}, to("orders"));
  CHECK(sets.size() == 1);
  sets.set({"b"}, to("bills"));
  sets.remove({"b"});
  CHECK(sets.size() == 1);
  CHECK(sets.of({"b"}).empty());
  CHECK(sets.disagreement({"g"}, {"a"}).empty());
}

} // namespace
} // namespace cafmq::subscription_sets_test::subscription_sets_test
