#include <doctest/doctest.h>

#include "actors/broker/shared/request_checks.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::request_checks_test {
namespace {

send_batch batch_of(std::size_t bytes, std::string topic = "orders", std::int32_t count = 1) {
  send_batch result;
  result.topic = {std::move(topic)};
  result.count = count;
  result.drafts = byte_block{byte_block::bytes(bytes)};
  return result;
}

topic_config orders_config(std::int32_t read = 4, std::int32_t write = 4, std::int32_t perm = 6) {
  topic_config result;
  result.topic = {"orders"};
  result.read_queues = read;
  result.write_queues = write;
  result.perm = perm;
  return result;
}

errc send(const broker_config& config, const send_batch& batch) {
  return code_of(check_send(config, batch));
}

TEST_CASE("request_checks: a sound send passes") {
  CHECK(send({}, batch_of(200)) == errc::none);
  CHECK(code_of(check_send_topic({}, orders_config(), batch_of(200))) == errc::none);
}

TEST_CASE("M9 request_checks: a batch of maxMessageSize and 64 KiB passes, a byte more does not") {
  broker_config config;
  config.store.max_message_size = 1'000;
  CHECK(send(config, batch_of(1'000 + 65'536)) == errc::none);
  CHECK(send(config, batch_of(1'000 + 65'537)) == errc::message_illegal);
}

TEST_CASE("D12 request_checks: what cannot be a batch is refused") {
  CHECK(send({}, batch_of(0)) == errc::message_illegal);
  CHECK(send({}, batch_of(record_fixed_bytes_v1 - 1)) == errc::message_illegal);
  CHECK(send({}, batch_of(record_fixed_bytes_v1)) == errc::none);
  CHECK(send({}, batch_of(200, "orders", 3)) == errc::message_illegal);
  CHECK(send({}, batch_of(200, "orders", 0)) == errc::message_illegal);
  CHECK(send({}, batch_of(200, "orders", -1)) == errc::message_illegal);
}

TEST_CASE("D12 request_checks: a closed broker and closed topics take nothing") {
  broker_config closed;
  closed.broker_permission = permission::read;
  CHECK(send(closed, batch_of(200)) == errc::no_permission);
  CHECK(send({}, batch_of(200, "SCHEDULE_TOPIC_XXXX")) == errc::no_permission);
  CHECK(send({}, batch_of(200, "a b")) == errc::invalid_parameter);
  CHECK(code_of(check_send_topic({}, orders_config(4, 4, permission::read), batch_of(200)))
        == errc::no_permission);
}

TEST_CASE("D12 request_checks: retry topics take one message at a time") {
  CHECK(send({}, batch_of(500, "%RETRY%g", 1)) == errc::none);
  CHECK(send({}, batch_of(500, "%RETRY%g", 2)) == errc::message_illegal);
}

TEST_CASE("M12 request_checks: a queue out of the write queues still takes what is under way") {
  auto to = [](std::int32_t queue) {
    auto batch = batch_of(200);
    batch.queue = {queue};
    return code_of(check_send_topic({}, orders_config(8, 4), batch));
  };
  CHECK(to(3) == errc::none);
  CHECK(to(7) == errc::none);
  CHECK(to(8) == errc::invalid_parameter);
  CHECK(to(-1) == errc::invalid_parameter);
}

pull_messages pull(std::int32_t queue) {
  pull_messages result;
  result.group = {"g"};
  result.topic = {"orders"};
  result.queue = {queue};
  return result;
}

TEST_CASE("request_checks: pulls from readable queues pass, others do not") {
  auto topic = orders_config(2, 4);
  CHECK(code_of(check_pull_topic({}, &topic, pull(1))) == errc::none);
  CHECK(code_of(check_pull_topic({}, &topic, pull(2))) == errc::invalid_parameter);
  CHECK(code_of(check_pull_topic({}, &topic, pull(-1))) == errc::invalid_parameter);
  CHECK(code_of(check_pull_topic({}, nullptr, pull(0))) == errc::topic_not_exist);
  auto closed = orders_config(4, 4, permission::write);
  CHECK(code_of(check_pull_topic({}, &closed, pull(0))) == errc::no_permission);
  auto nothing = pull(0);
  nothing.count_max = 0;
  CHECK(code_of(check_pull_topic({}, &topic, nothing)) == errc::invalid_parameter);
}

pull_messages pull_of(group_name group, bool broadcasting = false) {
  pull_messages pull;
  pull.group = std::move(group);
  pull.broadcasting = broadcasting;
  return pull;
}

TEST_CASE("request_checks: a group that may not broadcast cannot pull in that way either") {
  group_settings known;
  CHECK(code_of(check_pull_group({}, &known, pull_of({"g"}, true))) == errc::none);
  known.consume_broadcast_enable = false;
  CHECK(code_of(check_pull_group({}, &known, pull_of({"g"}, true))) == errc::no_permission);
  CHECK(code_of(check_pull_group({}, &known, pull_of({"g"}))) == errc::none);
}

TEST_CASE("request_checks: groups pull when they exist or may be made, and are not switched off") {
  broker_config config;
  group_settings known;
  CHECK(code_of(check_pull_group(config, &known, pull_of({"g"}))) == errc::none);
  CHECK(code_of(check_pull_group(config, nullptr, pull_of({"g"}))) == errc::none);
  CHECK(code_of(check_pull_group(config, nullptr, pull_of({"a b"}))) == errc::invalid_parameter);
  known.consume_enable = false;
  CHECK(code_of(check_pull_group(config, &known, pull_of({"g"}))) == errc::no_permission);
  config.auto_create_subscription_group = false;
  CHECK(code_of(check_pull_group(config, nullptr, pull_of({"g"}))) == errc::group_not_exist);
  config.broker_permission = permission::write;
  CHECK(code_of(check_pull_group(config, nullptr, pull_of({"g"}))) == errc::no_permission);
}

TEST_CASE("request_checks: tools pull without a group, but join none") {
  broker_config config;
  config.auto_create_subscription_group = false;
  const group_name tools{std::string{tools_group}};
  group_settings closed;
  closed.consume_enable = false;
  CHECK(code_of(check_pull_group(config, nullptr, pull_of(tools))) == errc::none);
  CHECK(code_of(check_pull_group(config, &closed, pull_of(tools))) == errc::none);
  join_consumer_group join;
  join.group = tools;
  join.client = {"c"};
  CHECK(code_of(check_join(config, nullptr, join)) == errc::group_not_exist);
  config.broker_permission = permission::write;
  CHECK(code_of(check_pull_group(config, nullptr, pull_of(tools))) == errc::no_permission);
}

TEST_CASE("request_checks: a joining names its client and keeps to what the group allows") {
  join_consumer_group join;
  join.group = {"g"};
  CHECK(code_of(check_join({}, nullptr, join)) == errc::invalid_parameter);
  join.client = {"c"};
  CHECK(code_of(check_join({}, nullptr, join)) == errc::none);
  join.model = message_model::broadcasting;
  group_settings known;
  CHECK(code_of(check_join({}, &known, join)) == errc::none);
  known.consume_broadcast_enable = false;
  CHECK(code_of(check_join({}, &known, join)) == errc::no_permission);
  join.model = static_cast<message_model>(7);
  CHECK(code_of(check_join({}, &known, join)) == errc::invalid_parameter);
}

TEST_CASE("request_checks: a priority leads to a queue that the topic has") {
  const auto queue_of = [](const std::string& priority, std::int32_t write_queues) {
    std::string properties;
    std::vector<std::uint8_t> record;
    append_property(properties, property::priority, priority);
    draft d;
    d.topic = "orders";
    d.properties = properties;
    encode_draft(record, d);
    send_batch batch;
    batch.drafts = byte_block{std::move(record)};
    return queue_by_priority(orders_config(4, write_queues), batch)->value;
  };
  CHECK(queue_of("1", 3) == 1);
  CHECK(queue_of("7", 3) == 2);
  CHECK(queue_of("99999999999", 3) == 2);
  CHECK(queue_of("-1", 3) == 0);
  CHECK(queue_of("urgent", 3) == 0);
  CHECK(queue_of("2", 0) == 0); // it is being emptied
}

TEST_CASE("request_checks: the messages of a batch have one priority") {
  const auto queue_of = [](const std::vector<std::string>& priorities) {
    std::vector<std::uint8_t> records;
    for (const auto& one : priorities) {
      std::string properties;
      if (!one.empty()) append_property(properties, property::priority, one);
      draft d;
      d.topic = "orders";
      d.properties = properties;
      encode_draft(records, d);
    }
    send_batch batch;
    batch.queue = {1};
    batch.drafts = byte_block{std::move(records)};
    return queue_by_priority(orders_config(4, 4), batch);
  };
  CHECK(queue_of({"2", "2", "2"})->value == 2);
  CHECK(queue_of({"", ""})->value == 1);
  for (const auto& mixed : {std::vector<std::string>{"2", "2", "3"}, {"", "2"}, {"0", ""}}) {
    const auto queue = queue_of(mixed);
    REQUIRE_FALSE(queue);
    CHECK(code_of(queue.error()) == errc::message_illegal);
  }
}

TEST_CASE("request_checks: questions about a queue need the topic and the queue") {
  auto topic = orders_config(2, 4);
  CHECK(code_of(check_queue({}, &topic, {"orders"}, {3})) == errc::none);
  CHECK(code_of(check_queue({}, &topic, {"orders"}, {4})) == errc::invalid_parameter);
  CHECK(code_of(check_queue({}, nullptr, {"orders"}, {0})) == errc::topic_not_exist);
}

} // namespace
} // namespace cafmq::request_checks_test
