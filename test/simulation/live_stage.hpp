#pragma once

#include <algorithm>
#include <doctest/doctest.h>
#include <map>

#include "actors/rules/name_rules.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/admin/drain_status.hpp"
#include "messages/admin/setting_changes.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/errors.hpp"
#include "messages/groups.hpp"
#include "messages/name_server.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::live_testing {

using texts = std::vector<std::string>;

/// The brokers "a" and "b". Only "a" has the topic "orders", with one queue.
struct live_stage : simulation::simulated_cluster {
  broker_config config;

  explicit live_stage(broker_role_type role = broker_role_type::async_master) {
    add_name_server("names");
    REQUIRE_FALSE(start("names"));
    config.store = simulation::small_store();
    config.store.flush_disk = flush_disk_type::async_flush; // so that a missing sync shows
    config.store.max_message_size = 1'000;
    config.broker_role = role;
    config.drain_grace_period = std::chrono::seconds{5};
    for (const auto* name : {"a", "b"}) {
      add_broker(name, config);
      REQUIRE_FALSE(start(name));
    }
    system.advance(std::chrono::seconds{1});
    topic_config orders;
    orders.topic = {"orders"};
    orders.read_queues = orders.write_queues = 1;
    must<topic_changed>(update_topic{orders});
    system.advance(std::chrono::seconds{1});
  }

  template <class Reply, class Request>
  Reply must(Request request, const std::string& name = "a") {
    const auto reply =
      system.await<Reply>(broker(name), std::move(request), std::chrono::seconds{10});
    REQUIRE_MESSAGE(reply, sentence(reply ? caf::error{} : reply.error()));
    return *reply;
  }
  void change(texts assignments, texts resets = {}) {
    must<settings_changed>(change_settings{std::move(assignments), std::move(resets)});
  }
  void change_on(const std::string& name, texts assignments) {
    must<settings_changed>(change_settings{std::move(assignments)}, name);
  }
  void cancel_drain(const std::string& name) {
    must<settings_changed>(change_settings{{"drainTo="}, {"brokerPermission"}}, name);
  }
  void add(const std::string& name) {
    add_broker(name, config);
    REQUIRE_FALSE(start(name));
    system.advance(std::chrono::seconds{2});
  }
  topic_config topic_on(const std::string& name, const std::string& topic = "orders") {
    return must<topic_configs>(get_topic_configs{{topic}}, name).topics.at(0);
  }
  /// One without a sentence if there is none.
  store_alert alert(store_alert::type kind, const std::string& name = "a") {
    for (const auto& one : must<broker_status>(get_broker_status{}, name).store.alerts)
      if (one.kind == kind) return one;
    return {};
  }
  errc refusal(const change_settings& wanted) {
    const auto done = system.await<settings_changed>(broker("a"), wanted, std::chrono::seconds{10});
    return done ? errc::none : code_of(done.error());
  }
  void restart() {
    kill("a");
    REQUIRE_FALSE(start("a"));
    system.advance(std::chrono::seconds{1});
  }

  /// The body is its unique key, too, as far as it fits.
  send_batch message(const std::string& body, std::string properties = {},
                     const std::string& topic = "orders") {
    append_property(properties, property::unique_key, body.substr(0, 32));
    byte_block::bytes drafts;
    draft fields{.topic = topic, .body = body, .properties = properties};
    fields.born_timestamp = system.wall_now(); // an older half message would be parked at once
    encode_draft(drafts, fields);
    send_batch batch;
    batch.producer_group = {"producers"};
    batch.topic = {topic};
    batch.drafts = byte_block{std::move(drafts)};
    return batch;
  }
  bool accepts(const send_batch& batch) {
    const auto receipt = system.await<send_receipt>(broker("a"), batch, std::chrono::seconds{10});
    return receipt && receipt->status == send_status::send_ok;
  }
  bool accepts_bytes(std::size_t count) { return accepts(message(std::string(count, 'x'))); }
  /// Returns the time before the send.
  wall_time_ms send_delayed(const std::string& body, std::string_view by, std::string_view delay) {
    std::string properties;
    append_property(properties, by, delay);
    const auto sent = system.wall_now();
    must<send_receipt>(message(body, properties));
    return sent;
  }

  byte_block pull(const std::string& name, const std::string& topic, std::int64_t from = 0,
                  std::int32_t count = 32) {
    pull_messages request;
    request.group.value = tools_group;
    request.client = {"test"};
    request.topic = {topic};
    request.from = {from};
    request.count_max = count;
    return must<pulled_messages>(request, name).records;
  }
  /// The store times by body, each of which must occur once.
  std::map<std::string, wall_time_ms> stored(const std::string& name,
                                             const std::string& topic = "orders") {
    std::map<std::string, wall_time_ms> found;
    const auto records = pull(name, topic);
    for_each_record(records.span(), [&](const record_view& record) {
      CHECK(found.emplace(record.body, record.store_timestamp).second);
    });
    return found;
  }
  texts bodies(const std::string& name, const std::string& topic = "orders") {
    const auto found = stored(name, topic);
    texts result(found.size());
    std::ranges::transform(found, result.begin(), [](const auto& one) { return one.first; });
    return result;
  }
  void commit(std::int64_t offset) {
    must<offsets_committed>(commit_offsets{{"billing"}, {"test"}, {{{{"orders"}, {0}}, {offset}}}});
  }

  /// The brokers that the route of "orders" shows with this permission.
  texts routed(std::int32_t wanted) {
    system.advance(std::chrono::milliseconds{500});
    const auto route = system.ask<topic_route>(name_server("names"), get_topic_route{{"orders"}});
    REQUIRE(route);
    texts found;
    for (const auto& one : route->queues)
      if ((one.perm & wanted) != 0) found.push_back(one.broker.value);
    std::ranges::sort(found);
    return found;
  }
  drain_status drain(const std::string& name = "a") {
    return must<drain_status>(get_drain_status{}, name);
  }
  drain_status await_settled(const std::string& name = "a") {
    for (int second = 0; second < 20 && !drain(name).is_settled; ++second)
      system.advance(std::chrono::seconds{1});
    auto status = drain(name);
    REQUIRE_MESSAGE(status.is_settled, status.problem);
    return status;
  }
};

} // namespace cafmq::live_testing
