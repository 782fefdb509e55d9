#include <doctest/doctest.h>

#include "messages/codec/properties.hpp"
#include "messages/message.hpp"
#include "messages/message_type.hpp"

namespace message_type_test {

using namespace cafmq;

namespace {

message_type type_with(std::initializer_list<std::string_view> names, bool half = false) {
  std::string block;
  for (const auto name : names)
    append_property(block, name, "1");
  return type_of(block, half);
}

} // namespace

TEST_CASE("message_type: a message has the first type that fits, as with RocketMQ") {
  CHECK(type_with({}) == message_type::normal);
  CHECK(type_with({property::tags}) == message_type::normal);
  CHECK(type_with({"__LITE_TOPIC"}) == message_type::lite);
  CHECK(type_with({"__LITE_TOPIC", property::priority}) == message_type::priority);
  CHECK(type_with({property::priority}) == message_type::priority);
  CHECK(type_with({property::priority, property::sharding_key}) == message_type::fifo);
  CHECK(type_with({property::sharding_key, property::delay}) == message_type::delay);
  CHECK(type_with({property::deliver_at}) == message_type::delay);
  CHECK(type_with({property::delay}, true) == message_type::transaction);
}

TEST_CASE("message_type: topics have RocketMQ's names, and take everything without one") {
  topic_config topic;
  CHECK(type_of(topic) == message_type::any);
  topic.attributes[message_type_attribute] = "FIFO";
  CHECK(type_of(topic) == message_type::fifo);
  topic.attributes[message_type_attribute] = "FUTURE"; // of a newer broker
  CHECK(type_of(topic) == message_type::any);
  CHECK(parse_message_type("priority") == message_type::priority);
  CHECK(parse_message_type("Mixed") == message_type::any);
  CHECK_FALSE(parse_message_type("fif"));
  for (const auto type :
       {message_type::any, message_type::normal, message_type::fifo, message_type::delay,
        message_type::transaction, message_type::priority, message_type::lite})
    CHECK(parse_message_type(name_of(type)) == type);
}

} // namespace message_type_test
