#include <doctest/doctest.h>

#include "actors/broker/consumer_group/subscription_sets.hpp"
#include "actors/rules/member_selection.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq::subscription_sets_test::subscription_sets_test {
namespace {

using namespace std::chrono_literals;

constexpr subscription_sets::time_point start{1h};
const topic_name orders{"orders"}, retries{"%RETRY%g"};

std::vector<subscription> to(std::string topic, std::string expression = "*") {
  return {{{std::move(topic)}, std::move(expression), 0}};
}

std::string tagged(const std::string& tag, const std::string& origin = {}) {
  std::string properties;
  append_property(properties, property::tags, tag);
  if (!origin.empty()) append_property(properties, property::retry_topic, origin);
  return properties;
}

struct group : subscription_sets {
  group() : subscription_sets(retries) {}

  std::shared_ptr<const member_selection> read(const std::string& client, const std::string& tags,
                                               const topic_name& topic = orders) const {
    return selection_for({client}, topic, topic_selection{{topic, tags}}.filter());
  }
};

TEST_CASE("subscription_sets: members that subscribe alike cause no change and no selection") {
  group sets;
  CHECK(sets.set({"a"}, to("orders", "paid || shipped")));
  CHECK(sets.set({"b"}, to("orders", "shipped||paid")));
  CHECK_FALSE(sets.set({"b"}, to("orders", "paid||shipped")));
  CHECK(sets.of({"b"}) == "orders (paid || shipped)");
  CHECK(sets.read("a", "paid || shipped") == nullptr);
  sets.await({"a"}, start);
  sets.await({"b"}, start);
  CHECK_FALSE(sets.remove({"a"}));
  CHECK(sets.remove({"b"}));
  sets.set({"c"}, to("orders", "paid || shipped"));
  sets.expire(start);
  CHECK(sets.size() == 1);
  CHECK(sets.selections().empty());
  CHECK_FALSE(sets.take_change());
}

TEST_CASE("C16 subscription_sets: a member reads what any selects, and takes only its own") {
  group sets;
  sets.set({"old"}, to("orders", "paid"));
  sets.set({"new"}, to("orders", "paid || refunded"));
  CHECK(sets.take_change());
  CHECK(sets.size() == 2);
  CHECK(sets.selections().size() == 2);
  CHECK(sets.is_covered({"old"}));
  CHECK_FALSE(sets.is_covered({"new"}));
  const auto old = sets.read("old", "paid");
  REQUIRE(old != nullptr);
  CHECK(old->filter == message_filter{});
  CHECK((*old->selects)({}, tagged("refunded")));
  CHECK_FALSE((*old->selects)({}, tagged("viewed")));
  CHECK(old->takes(tagged("paid")));
  CHECK_FALSE(old->takes(tagged("refunded")));
  CHECK(sets.read("new", "paid || refunded")->selects == old->selects);
  SUBCASE("until one leaves") { sets.remove({"new"}); }
  SUBCASE("or changes") { sets.set({"new"}, to("orders", "paid")); }
  CHECK(sets.take_change());
  CHECK(sets.read("old", "paid") == nullptr);
  CHECK_FALSE(sets.is_covered({"old"}));
}

TEST_CASE("C16 subscription_sets: tags with one hash are told apart") {
  group sets;
  sets.set({"a"}, to("orders", "Aa"));
  sets.set({"b"}, to("orders", "BB"));
  CHECK(sets.read("a", "Aa")->takes(tagged("Aa")));
  CHECK_FALSE(sets.read("a", "Aa")->takes(tagged("BB")));
  CHECK_FALSE(sets.is_covered({"a"}));
}

TEST_CASE("C16 subscription_sets: a retry is for the members that select its first delivery") {
  group sets;
  sets.set({"old"}, to("orders", "paid"));
  sets.set({"new"}, {{orders, "paid"}, {{"bills"}}});
  CHECK(sets.read("old", "paid") == nullptr);
  CHECK_FALSE(sets.subscribes({"old"}, {"bills"}));
  const auto old = sets.read("old", "*", retries);
  CHECK(old->takes(tagged("paid", "orders")));
  CHECK_FALSE(old->takes(tagged("paid", "bills")));
  CHECK(old->takes(tagged("dropped", "orders"))); // nobody selects it any more
  CHECK(sets.read("new", "*", retries)->takes(tagged("paid", "bills")));
}

TEST_CASE("C16 subscription_sets: a lost member counts for a while, and has no queues meanwhile") {
  group sets;
  sets.set({"old"}, to("orders", "paid"));
  sets.set({"new"}, to("orders"));
  sets.await({"new"}, start + 15s);
  sets.remove({"new"});
  sets.expire(start + 14s);
  CHECK_FALSE(sets.read("old", "paid")->takes(tagged("refunded")));
  CHECK_FALSE(sets.is_covered({"old"}));
  SUBCASE("it stays away") { sets.expire(start + 15s); }
  SUBCASE("it returns with another subscription") { sets.set({"new"}, to("orders", "paid")); }
  CHECK_FALSE(sets.differ());
}

TEST_CASE("C16 subscription_sets: a lost member with long expressions counts as selecting all") {
  group sets;
  sets.set({"present"}, to("orders", "paid"));
  const auto wanted = [](char tag) { return to("orders", std::string(60'000, tag)); };
  for (const char tag : {'a', 'b', 'c'}) {
    const client_id lost{std::string{tag}};
    sets.set(lost, wanted(tag));
    CHECK(sets.read("present", "paid")->takes(tagged("viewed"))); // nobody selects it
    sets.await(lost, start);
    sets.remove(lost);
  }
  CHECK_FALSE(sets.read("present", "paid")->takes(tagged("viewed")));
  CHECK_FALSE(sets.read("present", "paid")->takes(tagged(std::string(60'000, 'c'))));
  sets.set({"c"}, wanted('c'));
  CHECK(sets.of({"c"}) == "orders (" + std::string(60'000, 'c') + ")");
  CHECK(sets.read("present", "paid")->takes(tagged("viewed")));
}

TEST_CASE("subscription_sets: lost members keep a limited number of topics") {
  group sets;
  for (const std::string name : {"a", "b", "c"}) {
    std::vector<subscription> wanted(10'000);
    for (std::size_t i = 0; i < wanted.size(); ++i)
      wanted[i].topic = {name + std::to_string(i)};
    sets.set({name}, wanted);
    sets.await({name}, start);
    sets.remove({name});
  }
  CHECK(sets.size() == 2);
  CHECK(sets.set({"c"}, to("orders")));
  sets.expire(start);
  CHECK(sets.size() == 1);
}

TEST_CASE("C16 subscription_sets: a new master respects the members that it does not know yet") {
  group sets;
  SUBCASE("they differed") { sets.inherit({{orders, "paid"}, {orders, "*"}}, true, start); }
  SUBCASE("they were alike") { sets.inherit({{orders, "*"}}, false, start); }
  sets.set({"old"}, to("orders", "paid"));
  CHECK_FALSE(sets.read("old", "paid")->takes(tagged("refunded")));
  sets.expire(start);
  CHECK(sets.read("old", "paid") == nullptr);
  CHECK(sets.selections().empty());
}

TEST_CASE("subscription_sets: a failover holds back nothing of a group that subscribes alike") {
  const std::string too_long_to_store(2'000, 'x');
  for (const auto& [stored, own] :
       {std::pair<std::string, std::string>{"b||a", "a || b"}, {"*", too_long_to_store}}) {
    group sets;
    sets.inherit({{orders, stored}}, false, start);
    sets.set({"a"}, to("orders", own));
    CHECK_FALSE(sets.take_change());
  }
}

TEST_CASE("subscription_sets: a request of a former member does not narrow the group's filter") {
  group sets;
  sets.set({"new"}, to("orders", "paid || refunded"));
  CHECK(sets.read("old", "paid")->filter == topic_selection{{orders, "paid || refunded"}}.filter());
  CHECK(sets.read("unknown", "paid || refunded") == nullptr);
}

TEST_CASE("subscription_sets: broadcasting members may differ") {
  group sets;
  sets.set({"a"}, to("orders", "paid"), message_model::broadcasting);
  sets.set({"b"}, to("orders"), message_model::broadcasting);
  CHECK_FALSE(sets.differ());
  CHECK(sets.read("a", "paid") == nullptr);
}

TEST_CASE("subscription_sets: too many expressions are stored as one that selects all") {
  group sets;
  for (int i = 0; i < 17; ++i)
    sets.set({std::to_string(i)}, to("orders", "t" + std::to_string(i)));
  CHECK(sets.selections() == to("orders"));
}

} // namespace
} // namespace cafmq::subscription_sets_test::subscription_sets_test
