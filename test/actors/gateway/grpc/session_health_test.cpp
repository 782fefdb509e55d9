#include <doctest/doctest.h>

#include "actors/gateway/grpc/grpc_stage.hpp"
#include "messages/admin/group_description.hpp"

namespace session_health_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;

namespace {

struct stage : grpc_cluster {
  grpc_client client{*this};
};

} // namespace

TEST_CASE_FIXTURE(stage, "grpc_session: health calls know only the server and its service") {
  const auto ask = [&](const std::string& method, const std::string& request) {
    const auto id =
      client.http.start("", framed(request), {{":path", "/grpc.health.v1.Health/" + method}});
    client.exchange();
    return client.http.calls.at(id);
  };
  const auto naming = [](const std::string& name) {
    return std::string{'\x0A', static_cast<char>(name.size())} + name;
  };
  const std::string serving = "\x08\x01", unknown = "\x08\x03", other_field = "\x10\x05";
  CHECK(ask("Check", naming("apache.rocketmq.v2.MessagingService")).messages()
        == std::vector{serving});
  CHECK(ask("Check", other_field + naming("")).messages() == std::vector{serving});
  CHECK(ask("Check", naming("shop.Payments")).status() == 5);
  CHECK(ask("Check", naming("cut short").substr(0, 4)).status() == 13);
  const auto watch = ask("Watch", naming("shop.Payments"));
  CHECK(watch.messages() == std::vector{unknown});
  CHECK_FALSE(watch.is_closed);
}

TEST_CASE("grpc_session: a name server that is cut from the master says so, and ends its calls") {
  grpc_cluster cluster{false, {}, {"names", "other"}};
  cluster.system.advance(5s);
  grpc_client probe{cluster}, client{cluster};
  const auto watch = probe.http.start("", framed(""), {{":path", "/grpc.health.v1.Health/Watch"}});
  probe.exchange();
  client.send(send_of("before"));
  const auto cut = [&](bool is_cut) {
    cluster.change_link("a", "names", [&](auto& link) { link.is_cut = is_cut; });
  };
  cut(true);
  const auto held = client.start("SendMessage", send_of("held"));
  cluster.system.advance(3s);
  client.exchange();
  CHECK(client.http.calls.at(held).status() == 14);
  grpc_client late{cluster};
  CHECK(late.http.calls.at(late.start("SendMessage", send_of("late"))).status() == 14);

  cut(false);
  cluster.system.advance(1s);
  probe.exchange();
  const std::string serving = "\x08\x01", not_serving = "\x08\x02";
  CHECK(probe.http.calls.at(watch).messages() == std::vector{serving, not_serving, serving});
  grpc_client{cluster}.send(send_of("after"));
}

TEST_CASE_FIXTURE(stage, "grpc_session: a heartbeat takes the client id back from another proxy") {
  client.await<pb::TelemetryCommand>(client.start("Telemetry", consumer_settings()), 1);
  {
    grpc_client abandoned{*this};
    abandoned.await<pb::TelemetryCommand>(abandoned.start("Telemetry", consumer_settings()), 1);
    system.advance(1s);
    CHECK(client.code_of("Heartbeat", pb::StatusResponse{}) == pb::OK);
    system.kill(abandoned.connection);
  }
  system.advance(1s);
  CHECK(ask<group_description>(describe_group{{"billing"}}).members.size() == 1);
}

} // namespace session_health_test
