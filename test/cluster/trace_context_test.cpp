// A W3C trace context travels with its message, whatever becomes of that.

#include <algorithm>
#include <doctest/doctest.h>
#include <fstream>
#include <string>
#include <vector>

#include "support/cluster.hpp"
#include "support/places.hpp"

namespace trace_context_test {

using cafmq::test::cluster;
using cafmq::test::lines_of;
using words = std::vector<std::string>;

namespace {

const std::string trace_id = "4bf92f3577b34da6a3ce929d0e0e4736";
const std::string parent = "00-" + trace_id + "-00f067aa0ba902b7-01";
const std::string state = "shop=t61rcWkgMzE";

struct traced_shop {
  cluster nodes;

  traced_shop() {
    nodes.start_name_server("ns");
    nodes.start_broker("broker-a", {"messageDelayLevel=1s 1s 1s 1s"});
    nodes.ask({"topic", "create", "orders", "--queues", "1"});
  }

  std::string send(const std::string& body, const words& more = {}) {
    std::ofstream{nodes.path(body)} << body << '\n';
    words command{"produce",    "orders",
                  "--file",     nodes.path(body),
                  "--property", "traceparent=" + parent,
                  "--property", "tracestate=" + state};
    command.insert(command.end(), more.begin(), more.end());
    return nodes.ask(command).at(0).at("msgId");
  }

  void check(const nlohmann::json& message) {
    INFO(message.dump());
    CHECK(message.at("properties").value("traceparent", "") == parent);
    CHECK(message.at("properties").value("tracestate", "") == state);
  }
};

} // namespace

TEST_CASE_FIXTURE(traced_shop, "trace context: it survives a delay, a transaction and a retry") {
  send("plain");
  send("delayed", {"--delay-level", "1"});
  send("timed", {"--delay", "1s"});
  send("committed", {"--transaction", "commit"});
  const auto consumed =
    nodes.ask({"consume", "orders", "--group", "billing", "--from", "first", "--count", "4"});
  REQUIRE(consumed.size() == 4);
  for (const auto& message : consumed)
    check(message);

  const auto seen = nodes.path("seen");
  const auto work = "echo \"$CAFMQ_RETRIES $TRACEPARENT $TRACESTATE\" >> " + seen;
  nodes.ask({"consume", "orders", "--group", "mail", "--from", "first", "--exec",
             work + "; [ $CAFMQ_RETRIES = 1 ]", "--count", "4"});
  const auto lines = lines_of(seen);
  CHECK(std::ranges::count(lines, "0 " + parent + " " + state) == 4);
  CHECK(std::ranges::count(lines, "1 " + parent + " " + state) == 4);
}

TEST_CASE_FIXTURE(traced_shop,
                  "trace context: it survives as a dead letter, and when that is resent") {
  send("hopeless");
  auto failing = nodes.consumer("orders", "billing", {"--exec", "exit 65"});
  std::vector<nlohmann::json> letters;
  while (letters.empty())
    letters = nodes.ask({"dead-letter", "export", "billing"});
  failing.signal(SIGTERM);
  REQUIRE(failing.wait(std::chrono::seconds{20}));
  check(letters[0]);
  nodes.ask({"dead-letter", "resend", "billing"});
  check(nodes.ask({"consume", "orders", "--group", "billing", "--count", "1"}).at(0));
}

TEST_CASE_FIXTURE(traced_shop, "trace context: a request and its answer are of one trace") {
  nodes.ask({"topic", "create", "questions", "--queues", "1"});
  auto answering = nodes.consumer("questions", "answerers", {"--exec", "cat", "--reply"});
  const auto answer = cafmq::test::run({"env", "TRACEPARENT=" + parent, "TRACESTATE=" + state,
                                        cafmq::test::program, "request", "questions", "who?",
                                        "--timeout", "20", "--json", "-n", nodes.name_servers()},
                                       std::chrono::seconds{30});
  REQUIRE(answer.exit_code == 0);
  check(nlohmann::json::parse(answer.lines.at(0)));
}

TEST_CASE_FIXTURE(traced_shop,
                  "trace context: message trace names the trace, and finds its records") {
  const auto id = send("plain", {"--set", "enableTrace=true"});
  CHECK(nodes.ask({"message", "trace", id}).at(0).at("traceId") == trace_id);
  words records;
  while (records.empty()) // they are on their way for a moment
    records =
      nodes.command({"message", "find", "RMQ_SYS_TRACE_TOPIC", "--key", trace_id, "--json"}).lines;
  const std::string record = nlohmann::json::parse(records.at(0)).at("body");
  CHECK(record.find(id) != record.npos);
  CHECK(record.find(trace_id) != record.npos);
}

} // namespace trace_context_test
