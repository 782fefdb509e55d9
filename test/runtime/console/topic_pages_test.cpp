#include <chrono>
#include <doctest/doctest.h>
#include <httplib.h>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/rules/client_software.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/message_cursor.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/client/simple_consumer.hpp"
#include "runtime/console/console_server.hpp"
#include "runtime/node/node.hpp"

namespace cafmq::topic_pages_test {

settings console_settings() {
  auto values = standalone_settings();
  values.console.listen_port = 0;
  return values;
}

/// A node with a console, and the topic "orders" with four queues.
struct browsed_node {
  browsed_node() {
    console.show(running);
    REQUIRE(admin{link}.ensure_topic({"orders"}));
  }
  browsed_node(const browsed_node&) = delete;
  ~browsed_node() { console.leave(); }

  client_config config(client_protocol protocol = client_config{}.protocol) const {
    client_config result;
    result.namesrv_addr = {running.name_server_address()};
    result.protocol = protocol;
    return result;
  }

  /// In batches, so that many messages have the same store time.
  void fill(int count) {
    std::vector<message> batch;
    for (int i = 0; i < count; ++i) {
      batch.push_back({{"orders"},
                       std::string{"order "}.append(std::to_string(i)).append("."),
                       {{"TAGS", i % 3 == 0 ? "paid" : "new"},
                        {"KEYS", std::to_string(i / 10)},
                        {"price", std::to_string(i)}}});
      if (batch.size() < 70 && i + 1 < count) continue;
      REQUIRE(sender.send(batch));
      batch.clear();
    }
  }

  nlohmann::json page(const std::string& name, httplib::Params fields, int status = 200) const {
    fields.emplace("topic", "orders");
    httplib::Client browser{console.address()};
    browser.set_read_timeout(20);
    const auto response = browser.Get("/api/" + name, fields, httplib::Headers{});
    REQUIRE(response);
    INFO(response->body);
    REQUIRE(response->status == status);
    return nlohmann::json::parse(response->body);
  }

  /// The bodies of all pages.
  std::vector<std::string> found(httplib::Params fields) const {
    std::vector<std::string> bodies;
    for (;;) {
      const auto one = page("messages", fields);
      for (const auto& row : one["messages"])
        bodies.push_back(row["body"]);
      if (!one.contains("next")) return bodies;
      fields.erase("after");
      fields.emplace("after", one["next"].get<std::string>());
    }
  }

  web::console_server console{console_settings()};
  node running{embedded_node_config()};
  client link{config()};
  producer sender{link};
};

using body_list = std::vector<std::string>;

TEST_CASE_FIXTURE(browsed_node, "console: a topic is browsed by tags, a condition and body text") {
  fill(900);
  const auto paid = found({{"tags", "paid || lost"}});
  CHECK(paid.size() == 300);
  CHECK(std::set(paid.begin(), paid.end()).size() == 300);
  CHECK(found({{"filter", "price > 10 AND price < 14"}})
        == body_list{"order 13.", "order 12.", "order 11."});
  CHECK(found({{"text", "r 77."}}) == body_list{"order 77."});
  CHECK(found({{"tags", "paid"}, {"filter", "price < 20"}, {"text", "r 1"}})
        == body_list{"order 18.", "order 15.", "order 12."});
  CHECK(found({{"key", "1"}, {"text", "r 14"}}) == body_list{"order 14."});
  CHECK(found({{"tags", "paid"}, {"end", "2001-01-01T00:00:00Z"}}).empty());
  CHECK(found({{"tags", "paid"}, {"begin", "2100-01-01T00:00:00Z"}}).empty());
  std::size_t in_queues = 0;
  for (const auto* queue : {"0", "1", "2", "3"})
    in_queues += found({{"tags", "paid"}, {"queue", queue}}).size();
  CHECK(in_queues == 300);
  CHECK(page("messages", {{"text", "none"}})["examined"] == 900);
  page("messages", {{"filter", "price >"}}, 400);
  page("messages", {{"text", "r"}, {"after", "yesterday"}}, 400);
}

TEST_CASE_FIXTURE(browsed_node,
                  "message_cursor: pages join without gaps, wherever a limit ends them") {
  fill(500);
  const admin cluster{link};
  const auto walk = [&](const message_query& query, const page_limits& limits) {
    body_list all;
    std::vector<wall_time_ms> times;
    std::string position;
    do {
      const auto end = result_of([&] {
        return message_cursor{requests_of(cluster), query, position}.read(
          limits, [&](const listed_message& one) {
            all.emplace_back(one.message.body());
            times.push_back(one.message.store_timestamp());
          });
      });
      REQUIRE(end);
      REQUIRE(end->gaps.empty());
      REQUIRE((end->is_last() || end->next != position));
      position = end->next;
    } while (!position.empty());
    if (query.order == list_order::newest_first) std::ranges::reverse(times);
    CHECK(std::ranges::is_sorted(times));
    return all;
  };
  for (const auto order : {list_order::oldest_first, list_order::newest_first})
    for (const auto& [key, count] : {std::pair{"", 500u}, std::pair{"7", 10u}}) {
      const message_query query{{"orders"}, order, key};
      const auto at_once = walk(query, {});
      CHECK(std::set(at_once.begin(), at_once.end()).size() == count);
      CHECK(at_once.size() == count);
      CHECK(walk(query, {.count = 7}) == at_once);
      CHECK(walk(query, {.records = 1}) == at_once);
      CHECK(walk(query, {.count = 13, .bytes = 1}) == at_once);
    }
}

TEST_CASE_FIXTURE(browsed_node, "console: the size of a topic is exact") {
  const auto stored_bytes = [&] {
    std::int64_t bytes = 0;
    const auto all = admin{link}.messages_between({"orders"}, 0, INT64_MAX, 10'000);
    REQUIRE(all);
    for (const auto& one : *all)
      bytes += one.store_size();
    return bytes;
  };
  CHECK(page("topic-size", {}) == nlohmann::json{{"bytes", 0}, {"isExact", true}});
  fill(1'000);
  CHECK(page("topic-size", {}) == nlohmann::json{{"bytes", stored_bytes()}, {"isExact", true}});
  fill(5'000);
  CHECK(page("topic-size", {}) == nlohmann::json{{"bytes", stored_bytes()}, {"isExact", true}});
}

TEST_CASE_FIXTURE(browsed_node, "console: C++ clients show their version over both protocols") {
  const client remoting_link{config(client_protocol::rocketmq)};
  producer remoting_sender{remoting_link};
  REQUIRE(remoting_sender.send({{"orders"}, "a table"}));
  const client popping_link{config(client_protocol::rocketmq)};
  std::vector<simple_consumer> consumers;
  for (const auto* from : {&std::as_const(link), &std::as_const(link), &popping_link}) {
    simple_consumer_config settings;
    settings.consumer_group = "billing";
    REQUIRE(consumers.emplace_back(*from, settings).subscribe("orders"));
    REQUIRE(consumers.back().receive(1, std::chrono::seconds{60}, std::chrono::milliseconds{10}));
  }
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  auto listed = page("clients", {});
  while (listed["total"] < 4 && std::chrono::steady_clock::now() < deadline)
    listed = page("clients", {});
  REQUIRE(listed["total"] == 4);
  for (const auto& row : listed["clients"])
    CHECK(client_software{row["language"], row["version"]} == own_software());
}

} // namespace cafmq::topic_pages_test
