#include <doctest/doctest.h>

#include "actors/broker/topics/topic_table.hpp"
#include "actors/rules/name_rules.hpp"

namespace cafmq::topic_table_test {
namespace {

constexpr wall_time_ms now = 1'000;

topic_config make(std::string name, std::int32_t read = 4, std::int32_t write = 4) {
  topic_config result;
  result.topic = {std::move(name)};
  result.read_queues = read;
  result.write_queues = write;
  return result;
}

topic_table fresh(const broker_config& config = {}) { return {config, {}, {}, now}; }

errc refusal(topic_table& table, const topic_change& change) {
  auto before = table.version();
  auto result = table.apply(change, now);
  CHECK(table.version() == before);
  return code_of(result.error());
}

TEST_CASE("M9 name_rules: topics of 127 bytes pass, of 128 do not; retry topics have 255") {
  CHECK(check_name(topic_name{std::string(127, 't')}));
  CHECK(code_of(check_name(topic_name{std::string(128, 't')}).error()) == errc::invalid_parameter);
  CHECK(check_name(topic_name{"%RETRY%" + std::string(248, 'g')}));
  CHECK_FALSE(check_name(topic_name{"%RETRY%" + std::string(249, 'g')}));
  CHECK(check_name(topic_name{"%DLQ%" + std::string(250, 'g')}));
}

TEST_CASE("M9 name_rules: groups of 120 bytes pass, of 121 do not") {
  CHECK(check_name(group_name{std::string(120, 'g')}));
  CHECK(code_of(check_name(group_name{std::string(121, 'g')}).error()) == errc::invalid_parameter);
}

TEST_CASE("name_rules: letters, digits, _, -, % and | make names, nothing else does") {
  CHECK(check_name(topic_name{"aZ09_-%|"}));
  for (const char* bad : {"", "a b", "a.b", "a/b", "\xc3\xa4", "a\n", "a@b"}) {
    CAPTURE(bad);
    CHECK_FALSE(check_name(topic_name{bad}));
    CHECK_FALSE(check_name(group_name{bad}));
  }
}

TEST_CASE("name_rules: clients write neither the delay nor the transaction topics") {
  CHECK_FALSE(is_open_to_clients({"SCHEDULE_TOPIC_XXXX"}));
  CHECK_FALSE(is_open_to_clients({"RMQ_SYS_TRANS_HALF_TOPIC"}));
  CHECK_FALSE(is_open_to_clients({"OFFSET_MOVED_EVENT"}));
  CHECK(is_open_to_clients({"BenchmarkTest"}));
  CHECK(is_open_to_clients({"orders"}));
}

TEST_CASE("topic_table: a new broker has its system topics, and a version that says so") {
  auto table = fresh();
  CHECK(table.version().counter == 1);
  CHECK(table.version().timestamp == now);
  REQUIRE(table.find({"TBW102"}));
  CHECK(table.find({"TBW102"})->write_queues == 8);
  CHECK(table.find({"TBW102"})->perm == 7);
  CHECK(table.find({"SCHEDULE_TOPIC_XXXX"})->read_queues == 18);
  CHECK(table.find({"DefaultCluster"}));
  CHECK(table.find({"broker-a"}));
  CHECK(table.size() == system_topics({}).size());
  CHECK(table.all().size() == table.size());
}

TEST_CASE("topic_table: stored topics stay as they are, and a complete table keeps its version") {
  auto before = fresh();
  std::map<topic_name, topic_config> stored;
  for (const auto& topic : before.all())
    stored[topic.topic] = topic;
  stored[{"TBW102"}].write_queues = 16;
  topic_table table{broker_config{}, {7, 5}, stored, now};
  CHECK(table.version() == data_version{7, 5});
  CHECK(table.find({"TBW102"})->write_queues == 16);
}

TEST_CASE("topic_table: where topics are not created by sending, TBW102 goes") {
  broker_config config;
  config.auto_create_topic_enable = false;
  topic_table table{config, {7, 5}, {{{"TBW102"}, make("TBW102")}}, now};
  CHECK_FALSE(table.find({"TBW102"}));
  CHECK(table.version().counter == 8);
  CHECK_FALSE(table.may_auto_create({"orders"}));
  CHECK(refusal(table, auto_create_topic{{"orders"}}) == errc::topic_not_exist);
}

TEST_CASE("M12 topic_table: a topic created by sending has 4 queues, permission 6") {
  auto table = fresh();
  auto made = table.apply(auto_create_topic{{"orders"}}, now);
  REQUIRE(made);
  auto expected = make("orders");
  expected.created = table.version().timestamp;
  CHECK(*made == expected);
  CHECK(table.version().counter == 2);
  CHECK(table.apply(auto_create_topic{{"orders"}}, now));
  CHECK(table.version().counter == 2); // it was there
  broker_config config;
  config.default_topic_queue_nums = 16;
  auto wide = fresh(config);
  CHECK(wide.apply(auto_create_topic{{"orders"}}, now)->write_queues == 16);
  // Over the topics that a broker with the default has stored.
  std::map<topic_name, topic_config> stored;
  for (auto& topic : fresh().all())
    stored.emplace(topic.topic, topic);
  topic_table raised{config, {}, std::move(stored), now};
  CHECK(raised.apply(auto_create_topic{{"orders"}}, now)->write_queues == 16);
}

TEST_CASE("M12 topic_table: a topic is made and altered as asked") {
  auto table = fresh();
  CHECK(table.apply(set_topic{make("orders", 16, 16)}, now));
  CHECK(table.apply(set_topic{make("orders", 16, 8)}, now)->write_queues == 8);
  CHECK(table.find({"orders"})->read_queues == 16);
  auto version = table.version();
  CHECK(table.apply(set_topic{make("orders", 16, 8)}, now));
  CHECK(table.version() == version);
}

TEST_CASE("topic_table: what is wrong with a topic is refused and changes nothing") {
  auto table = fresh();
  REQUIRE(table.apply(set_topic{make("orders")}, now));
  CHECK(refusal(table, set_topic{make("orders"), true}) == errc::topic_exist_already);
  CHECK(refusal(table, set_topic{make("a b")}) == errc::invalid_parameter);
  CHECK(refusal(table, set_topic{make("x", 0, 0)}) == errc::invalid_parameter);
  CHECK(refusal(table, set_topic{make("x", -1, 4)}) == errc::invalid_parameter);
  CHECK(refusal(table, set_topic{make("x", 4, topic_queues_max + 1)}) == errc::invalid_parameter);
  auto topic = make("x");
  topic.perm = 8;
  CHECK(refusal(table, set_topic{topic}) == errc::invalid_parameter);
  topic = make("x");
  topic.attributes["a b"] = "c";
  CHECK(refusal(table, set_topic{topic}) == errc::invalid_parameter);
  CHECK(refusal(table, set_topic{make("TBW102")}) == errc::no_permission);
  CHECK(refusal(table, drop_topic{{"SCHEDULE_TOPIC_XXXX"}}) == errc::no_permission);
  CHECK(refusal(table, drop_topic{{"nothing"}}) == errc::topic_not_exist);
  CHECK(refusal(table, auto_create_topic{{"a b"}}) == errc::invalid_parameter);
}

/// Creates a topic, whatever is there, and says which life of it that is.
wall_time_ms life_of(topic_table& table, std::string name, wall_time_ms at) {
  auto topic = table.apply(auto_create_topic{{std::move(name)}}, at);
  REQUIRE(topic);
  return topic->created;
}

TEST_CASE("topic_table: a topic keeps its life through changes, and a new one is always later") {
  auto table = fresh();
  const auto first = life_of(table, "orders", now + 5);
  CHECK(first == now + 5);
  auto changed = make("orders", 8, 8);
  changed.created = 77; // nobody but the table decides this
  CHECK(table.apply(set_topic{changed}, now + 9)->created == first);
  CHECK(table.find({"orders"})->created == first);
  SUBCASE("within the same millisecond") {
    REQUIRE(table.apply(drop_topic{{"orders"}}, now + 9));
    CHECK(life_of(table, "orders", now + 9) > first);
  }
  SUBCASE("when the clock went back, also over a restart") {
    REQUIRE(table.apply(drop_topic{{"orders"}}, now + 9));
    std::map<topic_name, topic_config> stored;
    for (auto& topic : table.all())
      stored.emplace(topic.topic, topic);
    topic_table restarted{broker_config{}, table.version(), std::move(stored), 3};
    CHECK(life_of(restarted, "orders", 3) > first);
  }
}

TEST_CASE("topic_table: a store that does not say when its topics were made gives them one life") {
  const std::map<topic_name, topic_config> stored{{{"orders"}, make("orders")}};
  topic_table table{broker_config{}, {7, 5}, stored, now};
  topic_table again{broker_config{}, {7, 5}, stored, now + 1'000}; // crashed before it was saved
  const auto first = table.find({"orders"})->created;
  CHECK(first > 0);
  CHECK(again.find({"orders"})->created == first);
  REQUIRE(table.apply(drop_topic{{"orders"}}, now));
  CHECK(life_of(table, "orders", now) > first);
}

TEST_CASE("topic_table: a dropped topic is gone and may come again") {
  auto table = fresh();
  REQUIRE(table.apply(set_topic{make("orders", 8, 8)}, now));
  CHECK(table.apply(drop_topic{{"orders"}}, now)->read_queues == 8);
  CHECK_FALSE(table.find({"orders"}));
  CHECK(table.apply(auto_create_topic{{"orders"}}, now)->read_queues == 4);
}

TEST_CASE("topic_table: a new store adopts topics of its cluster until it has them all") {
  auto table = fresh();
  CHECK(table.adopts_topics());
  CHECK(table.apply(adopt_topic{make("orders", 8, 8)}, now)->read_queues == 8);
  CHECK(table.apply(adopt_topic{make("orders", 2, 2)}, now)->read_queues == 8); // its own stays
  CHECK(table.apply(end_adoption{}, now));
  CHECK_FALSE(table.adopts_topics());
  CHECK(refusal(table, adopt_topic{make("bills")}) == errc::topic_not_exist);
  std::map<topic_name, topic_config> stored;
  for (const auto& topic : table.all())
    stored[topic.topic] = topic;
  CHECK_FALSE(topic_table{{}, table.version(), stored, now}.adopts_topics());
  broker_config elsewhere;
  elsewhere.broker_cluster_name = "another";
  CHECK(topic_table{elsewhere, table.version(), stored, now}.adopts_topics());
}

TEST_CASE("topic_table: a topic that was deleted here is not adopted again") {
  auto table = fresh();
  REQUIRE(table.apply(adopt_topic{make("orders")}, now));
  REQUIRE(table.apply(drop_topic{{"orders"}}, now));
  CHECK(refusal(table, adopt_topic{make("orders")}) == errc::topic_not_exist);
}

TEST_CASE("topic_table: attributes are limited in number and size, except those that are stored") {
  auto wanted = make("orders");
  wanted.attributes["old"] = std::string(5'000, 'x');
  topic_table table{{}, {}, {{wanted.topic, wanted}}, now};
  while (wanted.attributes.size() < 64)
    wanted.attributes["n" + std::to_string(100 + wanted.attributes.size())].assign(1'020, 'x');
  CHECK(table.apply(set_topic{wanted}, now));
  auto longer = wanted;
  longer.attributes["n101"] += 'x';
  CHECK(refusal(table, set_topic{longer}) == errc::invalid_parameter);
  wanted.attributes["more"] = "1";
  CHECK(refusal(table, set_topic{wanted}) == errc::invalid_parameter);
}

} // namespace
} // namespace cafmq::topic_table_test
