#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/names.hpp"
#include "messages/remoting/static_topics.hpp"

namespace cafmq::remoting::static_topics_test {

caf::expected<static_mapping> hosting(const std::string& queues) {
  return read_static_mapping(
    R"({"bname":"a","epoch":7,"scope":"__global__","totalQueues":4,"hostedQueues":)" + queues
    + "}");
}

topic_config topic_with(const static_mapping& mapping) {
  topic_config topic;
  topic.topic = {"shuffle"};
  topic.read_queues = topic.write_queues = static_cast<std::int32_t>(mapping.logical.size());
  topic.attributes[static_mapping_attribute] =
    attributes_of(mapping).at(static_mapping_attribute).value_or("");
  return topic;
}

TEST_CASE("static topics: tools read back the mapping that they have written") {
  const auto mapping = hosting(R"({1:[{"bname":"a","queueId":1}],3:[{"bname":"a","queueId":0}]})");
  REQUIRE(mapping);
  CHECK(*mapping == static_mapping{"a", "__global__", 7, 4, {3, 1}});
  const auto shown = nlohmann::json::parse(mapped_topic_body(topic_with(*mapping)));
  CHECK(*read_static_mapping(shown.at("mappingDetail").dump()) == *mapping);
  CHECK(shown.at("attributes").empty());
  CHECK(shown.at("mappingDetail").at("hostedQueues").at("1").at(0).at("logicOffset") == -1);
}

TEST_CASE("static topics: invalid mappings and remappings are refused") {
  for (const auto* invalid :
       {"[]", "{0:[]}", "{0:[1]}", R"({4:[{"bname":"a"}]})", R"({"x":[{"bname":"a"}]})",
        R"({0:[{"bname":"a","queueId":-1}]})", R"({0:[{"bname":"a"}],1:[{"bname":"a"}]})"})
    CHECK(cafmq::code_of(hosting(invalid).error()) == errc::invalid_parameter);
  for (const auto* moved : {R"({0:[{"bname":"a"},{"bname":"b"}]})", R"({0:[{"bname":"b"}]})",
                            R"({0:[{"bname":"a","logicOffset":1000}]})"})
    CHECK(cafmq::code_of(hosting(moved).error()) == errc::not_supported);
}

TEST_CASE("static topics: they can only grow") {
  auto known = topic_with({"a", "s", 7, 4, {0, 2}});
  const auto change_to = [&](const static_mapping& next) {
    return check_static_change(&known, topic_with(next), next, "a");
  };
  CHECK_FALSE(change_to({"a", "s", 8, 6, {0, 2, 4}}));
  CHECK(cafmq::code_of(change_to({"a", "s", 8, 4, {0}})) == errc::not_supported);
  CHECK(cafmq::code_of(change_to({"a", "s", 8, 4, {2, 0}})) == errc::not_supported);
  CHECK(change_to({"a", "s", 6, 4, {0, 2}}));
  CHECK(change_to({"b", "s", 8, 4, {0, 2}}));
  known.attributes.clear();
  CHECK(change_to({"a", "s", 8, 4, {0, 2}}));
}

} // namespace cafmq::remoting::static_topics_test
