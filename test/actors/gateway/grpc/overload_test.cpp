// Each way in sheds load, and stores nothing that it has refused.

#include <doctest/doctest.h>

#include "actors/gateway/grpc/grpc_stage.hpp"
#include "actors/gateway/remoting/request_admission.hpp"
#include "actors/rules/send_deadline.hpp"
#include "messages/remoting/command.hpp"
#include "runtime/testing/simulation/simulated_sessions.hpp"
#include "support/log_stage.hpp"
#include "support/posed_frames.hpp"

namespace cafmq::test::overload_test {

using namespace std::chrono_literals;

TEST_CASE("overload: brokers and proxies refuse stale remoting sends only with a timeout") {
  for (const bool is_proxied : {false, true}) {
    grpc_cluster cluster;
    auto& system = cluster.system;
    auto make = cluster.inside("a", [&] {
      return simulation::tunneling_broker_sessions(
        system.system(), cluster.broker("a"), cluster.config, cluster.clock("a"),
        cluster.network.spawn_connector(cluster.process("a")), cluster.address("a"));
    });
    if (is_proxied)
      make = simulation::proxy_sessions(system.system(), cluster.name_server("names"));
    const auto response_code = [&](std::chrono::seconds timeout, std::chrono::seconds backlog) {
      auto connection = system.spawn_probe();
      const auto session = cluster.inside(is_proxied ? "names" : "a", [&] {
        return make(connection.as<gateway::client_connection>(), {.send_timeout = timeout});
      });
      gateway::client_input input{.frames = {}, .backlog = backlog};
      remoting::append_request(input.frames, remoting::header_format::json,
                               remoting::request_code::send_message_v2, 1, 0,
                               {{"a", "shop"},
                                {"b", "orders"},
                                {"e", "0"},
                                {"f", "0"},
                                {"g", "1"},
                                {"h", "0"},
                                {"n", "a"}},
                               "x");
      system.send(session, input);
      system.advance(1s);
      const auto output = connection.received<gateway::client_output>();
      REQUIRE(output.size() == 1);
      CHECK(output.front().settled_bytes == input.frames.size() + gateway::request_overhead);
      return remoting::response_code{remoting::command_reader{}.read(output.front().frames)->code};
    };
    CHECK(response_code(3s, 1s) == remoting::response_code::system_busy);
    CHECK(response_code(3s, 0s) == remoting::response_code::success);
    CHECK(response_code(0s, 9s) == remoting::response_code::success);
    CHECK(cluster.stored("orders") == 2);
  }
}

TEST_CASE("overload: refusing without parsing stops at the first request that is exempt") {
  using namespace remoting;
  using enum header_format;
  constexpr auto send = request_code::send_message_v2;
  std::vector<std::vector<char>> exempt(6);
  remoting::append_request(exempt[0], json, request_code::pull_message, 3, 0, {});
  remoting::append_request(exempt[1], json, send, 3, oneway_flag, {{"flag", "0"}});
  remoting::append_request(exempt[2], json, send, 3, answer_flag, {});
  remoting::append_request(exempt[3], binary, send, 3, 0, {{repeated_field, "true"}});
  remoting::append_request(exempt[4], binary, send, 3, 0, {});
  test::pose_as(exempt[4], "go"); // it marks no send as one-way
  remoting::append_request(exempt[5], json, send, 3, 0, {});
  const std::string_view own = "CPP";
  std::ranges::copy(std::string_view{"PHP"}, std::ranges::search(exempt[5], own).begin());
  for (const auto& last : exempt) {
    std::vector<char> frames, expected;
    for (const auto format : {json, binary}) {
      remoting::append_request(frames, format, send, -7, 0, {{"opaque", "9"}}, "x");
      remoting::append_answer(expected, {format, -7}, gateway::overload_response());
    }
    const auto settled = frames.size() + 2 * gateway::request_overhead;
    frames.insert(frames.end(), last.begin(), last.end());
    std::span<const char> rest{frames};
    gateway::client_output refusals;
    gateway::refuse_leading_sends(rest, refusals);
    CHECK(rest.size() == last.size());
    CHECK(refusals.frames == expected);
    CHECK(refusals.settled_bytes == settled);
  }
}

TEST_CASE("overload: a gRPC send to a full topic is refused with the cause") {
  grpc_cluster cluster;
  update_topic limited;
  limited.config.topic = {"orders"};
  limited.config.attributes["size.limit"] = "1K";
  cluster.ask<topic_changed>(limited, "a");
  grpc_client client{cluster};
  const auto status_of = [&](char filling) {
    const auto call = client.start("SendMessage", send_of(std::string(400, filling)));
    return client.await<pb::SendMessageResponse>(call).at(0).status();
  };
  CHECK(status_of('a').code() == pb::OK);
  const auto refused = status_of('b');
  CHECK(refused.code() == pb::TOO_MANY_REQUESTS);
  CHECK(refused.message().find("size limit of 1KiB") != std::string::npos);
  CHECK(cluster.stored("orders") == 1);
}

TEST_CASE("overload: a stale gRPC send is refused") {
  grpc_cluster cluster;
  cluster.send_timeout = 3s;
  grpc_client client{cluster};
  const auto status_after = [&](std::chrono::seconds backlog) {
    client.backlog = backlog;
    return client.await<pb::SendMessageResponse>(client.start("SendMessage", send_of("x")))
      .at(0)
      .status()
      .code();
  };
  client.headers["x-mq-language"] = "JAVA";
  for (const auto* version : {"5.2.1", "5.2.1", "5.2.2"}) { // only the last backs off after a reset
    client.headers["x-mq-client-version"] = version;
    CHECK(status_after(1s) == pb::TOO_MANY_REQUESTS);
  }
  const auto reset = client.start("SendMessage", send_of("x"));
  CHECK(client.await<pb::SendMessageResponse>(reset).empty());
  CHECK(client.http.calls.at(reset).headers.empty());
  CHECK(status_after(0s) == pb::OK);
  CHECK(cluster.stored("orders") == 1);
}

TEST_CASE("overload: many expired gRPC sends limit the open ones") {
  for (const int expired : {64, 65}) {
    grpc_cluster cluster;
    cluster.send_timeout = 3s;
    grpc_client client{cluster};
    for (int i = 0; i < expired; ++i) {
      const auto id = client.http.start("SendMessage", "", client.headers, true);
      client.exchange();
      client.http.cancel(id);
      client.exchange();
    }
    for (int i = 0; i < 300; ++i)
      client.http.start("SendMessage", framed(send_of(std::to_string(i)).SerializeAsString()),
                        client.headers);
    client.exchange();
    cluster.system.advance(1s);
    CHECK(cluster.stored("orders") == (expired == 64 ? 300 : 8));
  }
}

TEST_CASE("overload: the log drops a send after its deadline, unless it is repeated") {
  log_stage stage{flush_disk_type::async_flush};
  auto batch = batch_of("orders", 0, {"x"});
  batch.deadline = stage.system.now() + 1s;
  stage.system.advance(2s);
  const auto late = stage.send(batch);
  REQUIRE_FALSE(late);
  CHECK(code_of(late.error()) == errc::system_busy);
  CHECK(stage.stored() == 0);
  batch.repeated = true;
  CHECK(stage.send(batch));
}

TEST_CASE("overload: without a deadline, the timeout counts from the broker's receipt") {
  local_send batch;
  CHECK_FALSE(check_deadline(batch, batch.taken + 9s, 3s)); // the broker's own
  batch.taken += 1s;
  CHECK_FALSE(check_deadline(batch, batch.taken + 3s, 3s));
  CHECK(check_deadline(batch, batch.taken + 4s, 3s));
  CHECK_FALSE(check_deadline(batch, batch.taken + 4s));
}

} // namespace cafmq::test::overload_test
