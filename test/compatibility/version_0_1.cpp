// Uses the declarations of version 0.1 that have changed since.

#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <vector>

#include "messages/consuming.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/client/pull_consumer.hpp"
#if __has_include("runtime/client/admin.hpp")
#include "runtime/client/admin.hpp"
#include "runtime/node.hpp"
#else // linters see the source tree only
#include "runtime/admin/admin.hpp"
#include "runtime/node/node.hpp"
#endif

namespace {

void expect(bool holds, const char* what) {
  if (holds) return;
  std::cerr << "failed: " << what << '\n';
  std::_Exit(1);
}

} // namespace

int main() {
  cafmq::node node{cafmq::embedded_node_config()};
  cafmq::client_config config;
  config.namesrv_addr = {node.name_server_address()};
  cafmq::client client{config};
  cafmq::admin admin{client};
  expect(admin.create_topic({.topic = {"orders"}, .attributes = {}}).has_value(), "a topic");
  cafmq::producer producer{client};
  for (const char* body : {"one", "two"})
    expect(producer.send({{"orders"}, body}).has_value(), "a send");

  const std::int64_t stored = admin.status(admin.brokers()->front())->messages_in;
  expect(stored == 2, "messages_in is a number");

  cafmq::consumer_config billing;
  billing.consumer_group = "billing";
  billing.from = cafmq::consume_from::first_offset;
  cafmq::pull_consumer consumer{client, billing};
  expect(consumer.subscribe("orders").has_value(), "a consumer");
  expect(!consumer.poll(std::chrono::seconds{30})->empty(), "a message");

  const cafmq::result<std::vector<cafmq::group_summary>> groups = admin.groups();
  expect(groups && !groups->empty(), "groups() is a vector");
  int found = 0;
  for (const auto& one : *admin.groups())
    found += one.group.value == "billing" ? 1 : 0;
  expect(found == 1, "groups() is a range");

  const auto group = *admin.describe_group({"billing"});
  std::int64_t lag = 0;
  for (const auto& one : group.queues) {
    const cafmq::consumer_group::position& position = one.second;
    lag += position.lag();
  }
  expect(lag > 0 && group.lag() == lag, "a group has a lag");
  expect(!cafmq::tag_filter{{1}}.accepts(2), "tag_filter");
}
