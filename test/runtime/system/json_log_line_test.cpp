#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/message.hpp"
#include "runtime/system/json_log_line.hpp"

using namespace cafmq;
using nlohmann::json;

TEST_CASE("json_log_line: the facts of a line are fields of their own") {
  const message_queue queue{{"orders"}, {"broker-a"}, {3}};
  const std::string address = "127.0.0.1:10911";
  const auto line =
    log::line_of(log::level::warn, "queue-moved", queue, " moved to ", queue_offset{42}, " at ",
                 log::as{"address", address}, log::about(group_name{"billing"}));
  CHECK(line.sentence
        == "queue 3 of topic orders on broker broker-a moved to 42 at 127.0.0.1:10911");
  const auto text = json_log_line(line, 1'795'619'045'678, {{"node", std::string{"broker-a/0"}}});
  CHECK(
    text.starts_with(R"({"time":"2026-11-25T15:04:05.678Z","level":"warn","event":"queue-moved")"));
  const auto fields = json::parse(text);
  CHECK(fields["message"] == line.sentence);
  CHECK(fields["node"] == "broker-a/0");
  CHECK(fields["topic"] == "orders");
  CHECK(fields["queue"] == 3);
  CHECK(fields["offset"] == 42);
  CHECK(fields["broker"] == "broker-a");
  CHECK(fields["address"] == address);
  CHECK(fields["group"] == "billing");
}

TEST_CASE("json_log_line: names that clients have chosen cannot break a line") {
  const client_id name{"a\"b\nc\xff"};
  const auto text = json_log_line(log::line_of(log::level::info, "member-joined", name), 0, {});
  CHECK(text.find('\n') == text.npos);
  CHECK(json::parse(text)["client"].get<std::string>().starts_with("a\"b\nc"));
}

TEST_CASE("json_log_line: of two facts with one name the first one counts") {
  const auto line = log::line_of(log::level::info, "group-reset", queue_offset{1}, queue_offset{2});
  CHECK(json::parse(json_log_line(line, 0, {}))["offset"] == 1);
}

TEST_CASE("json_log_line: a node is named by its roles") {
  node_config config;
  config.name_server.emplace().listen_port = 9876;
  CHECK(facts_about(config)
        == std::vector<log::fact>{{"role", std::string{"namesrv"}},
                                  {"node", std::string{"namesrv/9876"}}});
  auto& broker = config.broker.emplace();
  broker.broker_name = "broker-b";
  broker.broker_id = 2;
  CHECK(facts_about(config)
        == std::vector<log::fact>{{"role", std::string{"broker+namesrv"}},
                                  {"node", std::string{"broker-b/2"}}});
}
