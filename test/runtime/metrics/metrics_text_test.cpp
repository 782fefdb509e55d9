#include <doctest/doctest.h>

#include "runtime/metrics/metrics_text.hpp"

namespace metrics_text_test {

using namespace cafmq;

namespace {

bool holds(const std::string& text, const char* line) {
  return ("\n" + text).find("\n" + std::string{line} + "\n") != std::string::npos;
}

} // namespace

TEST_CASE("metrics_text: an unknown lag or age is not 0") {
  node_figures figures;
  auto& broker = figures.broker.emplace();
  auto& mail = broker.groups.emplace_back();
  mail.group = {"mail"};
  mail.topics = {{{"orders"}, 2, 0}};
  const auto has = [&](const char* part) {
    return web::metrics_text(figures, 10'000).find(part) != std::string::npos;
  };
  CHECK(has("rocketmq_consumer_lag_messages"));
  CHECK_FALSE(has("rocketmq_consumer_lag_latency"));
  broker.details[mail.group].accuracy = lag_accuracy::unknown;
  CHECK(has(R"(consumer_group="mail"} 2)"));
  CHECK_FALSE(has("rocketmq_consumer_lag_messages"));
  CHECK_FALSE(has("cafmq_consumer_stuck_queues"));
}

TEST_CASE("metrics_text: RocketMQ's names and labels") {
  node_figures figures;
  auto& broker = figures.broker.emplace();
  auto& status = broker.status.emplace();
  status.cluster = {"shops"};
  status.broker = {"broker-a"};
  broker.traffic.topics = {{{"orders"}, {}, 5, 500, message_type::normal},
                           {{"orders"}, {}, 4, 400, message_type::delay},
                           {{"orders"}, {"mail"}, 3, 300},
                           {{"%DLQ%mail"}, {}, 2, 200, message_type::normal},
                           {{"%DLQ%mail"}, {}, 1, 100, message_type::fifo},
                           {{"shops"}, {}, 1, 10, message_type::normal}};
  broker.store.log_max = {700};
  broker.store.log_flushed = {600};
  broker.work.sends = {{1, 2}, 1'500'000};
  group_summary mail;
  mail.group = {"mail"};
  mail.members = 2;
  mail.topics = {{{"orders"}, 2, 7'000}};
  broker.groups = {mail};
  const auto text = web::metrics_text(figures, 10'000);
  const std::string node = R"(node_type="broker",cluster="shops",node_id="broker-a")";
  const auto has = [&](const std::string& name, const std::string& labels, const char* value) {
    const auto line = name + "{" + node + (labels.empty() ? "" : "," + labels) + "} " + value;
    INFO(line);
    CHECK(holds(text, line.c_str()));
  };
  has("rocketmq_messages_in_total", R"(topic="orders",is_system="false",message_type="normal")",
      "5");
  has("rocketmq_messages_in_total", R"(topic="orders",is_system="false",message_type="delay")",
      "4");
  has("rocketmq_throughput_in_total", R"(topic="orders",is_system="false",message_type="normal")",
      "500");
  has("rocketmq_messages_in_total", R"(topic="shops",is_system="true",message_type="normal")", "1");
  has("rocketmq_messages_out_total",
      R"(topic="orders",is_system="false",consumer_group="mail",is_retry="false")", "3");
  has("rocketmq_send_to_dlq_messages_total", R"(consumer_group="mail",is_system="false")", "3");
  has("rocketmq_consumer_lag_messages",
      R"(topic="orders",is_system="false",consumer_group="mail",is_retry="false")", "2");
  has("rocketmq_consumer_lag_latency_milliseconds",
      R"(topic="orders",is_system="false",consumer_group="mail",is_retry="false")", "3000");
  has("rocketmq_consumer_connections", R"(consumer_group="mail",is_system="false")", "2");
  has("rocketmq_storage_flush_behind_bytes", R"(storage_type="local",storage_medium="disk")",
      "100");
  has("cafmq_send_seconds_bucket", R"(le="5e-05")", "3");
  has("cafmq_send_seconds_sum", "", "1.5");
  CHECK(holds(text, "# TYPE rocketmq_messages_in_total counter"));
}

TEST_CASE("metrics_text: nodes without a broker, and one that has not answered yet") {
  node_figures figures;
  figures.cluster.emplace();
  CHECK(holds(web::metrics_text(figures, 0), R"(cafmq_missing_brokers{node_type="nameserver"} 0)"));
  figures = {};
  figures.broker.emplace();
  CHECK(holds(web::metrics_text(figures, 0), R"(cafmq_accepts_messages{node_type="broker"} 1)"));
}

TEST_CASE("metrics_text: dead letters are counted from 0, so that the first one raises an alert") {
  node_figures figures;
  figures.broker.emplace().groups.emplace_back().group = {"mail"};
  CHECK(holds(web::metrics_text(figures, 0),
              R"(rocketmq_send_to_dlq_messages_total{node_type="broker",consumer_group="mail",)"
              R"(is_system="false"} 0)"));
}

TEST_CASE("metrics_text: repeats are counted by topic and kind") {
  node_figures figures;
  auto& traffic = figures.broker.emplace().traffic;
  traffic.retries[{"orders"}] = 2;
  traffic.repeated_keys[{"orders"}] = 3;
  const auto text = web::metrics_text(figures, 10'000);
  CHECK(text.contains("# TYPE cafmq_repeated_messages_total counter"));
  CHECK(text.contains(R"(topic="orders",is_system="false",kind="retry"} 2)"));
  CHECK(text.contains(R"(topic="orders",is_system="false",kind="key"} 3)"));
}

} // namespace metrics_text_test
