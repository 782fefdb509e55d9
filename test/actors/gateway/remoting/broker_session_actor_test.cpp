#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "messages/remoting/command.hpp"
#include "support/broker_stage.hpp"

namespace broker_session_actor_test {

using namespace cafmq;
using namespace cafmq::test;
using gateway::client_input;
using gateway::client_output;
using remoting::response_code;

namespace {

/// A RocketMQ client at a broker.
struct session_stage : broker_stage {
  session_stage() {
    start_broker();
    REQUIRE(create(topic("orders")));
    serve_by(caf::actor_cast<gateway_host_handle>(broker));
  }
  void serve_by(const gateway_host_handle& by) {
    session = gateway::spawn_broker_session(
      system.system(), {.client = client.as<gateway::client_connection>(),
                        .broker = by,
                        .facts = {"DefaultCluster", "broker-a", 0x7F000001, 10911, 1, 2},
                        .clock = [] { return wall_time_ms{1'000}; },
                        .keys = {1, 2, 3, 4}});
  }

  /// Asks, and returns the frame of the answer; empty: there is none.
  std::vector<char> ask(std::int32_t code, const std::string& fields, const std::string& body = {},
                        std::int32_t flag = 0) {
    return ask(frame_of(code, fields, body, flag));
  }
  static std::vector<char> frame_of(std::int32_t code, const std::string& fields,
                                    const std::string& body, std::int32_t flag = 0) {
    const auto header = "{\"code\":" + std::to_string(code) + ",\"opaque\":5,\"flag\":"
                        + std::to_string(flag) + ",\"extFields\":{" + fields + "}}";
    std::vector<char> frame(8);
    const auto put = [&](std::size_t at, std::size_t value) {
      for (int i = 3; i >= 0; --i, value >>= 8)
        frame[at + static_cast<std::size_t>(i)] = static_cast<char>(value);
    };
    put(0, 4 + header.size() + body.size());
    put(4, header.size());
    frame.insert(frame.end(), header.begin(), header.end());
    frame.insert(frame.end(), body.begin(), body.end());
    return frame;
  }
  std::vector<char> ask(const std::vector<char>& frame) {
    client.forget();
    system.send(session, client_input{frame});
    settled = 0;
    std::vector<char> out;
    for (const auto& output : client.received<client_output>()) {
      out.insert(out.end(), output.frames.begin(), output.frames.end());
      settled += output.settled_bytes;
    }
    asked = frame.size() + gateway::request_overhead;
    return out;
  }
  response_code code(const std::vector<char>& frame) {
    return static_cast<response_code>(reader.read(frame)->code);
  }

  probe client = system.spawn_probe();
  gateway::client_session session;
  remoting::command_reader reader;
  std::size_t asked = 0, settled = 0;
};

constexpr const char* heartbeat =
  R"({"clientID":"c1","producerDataSet":[{"groupName":"PG"}],"consumerDataSet":[{"groupName":"CG",
      "messageModel":"CLUSTERING","subscriptionDataSet":[{"topic":"orders","subString":"a"}]}]})";

} // namespace

TEST_CASE_FIXTURE(session_stage, "broker_session: a send is stored, and answered with its place") {
  const auto answer =
    ask(310, R"("a":"PG","b":"orders","e":"1","f":"0","g":"9","h":"0","i":"UNIQ_KEY\u0001k\u0002")",
        "x");
  const auto read = reader.read(answer);
  REQUIRE(read);
  CHECK(read->code == 0);
  CHECK(read->opaque == 5);
  CHECK(*read->find("queueId") == "1");
  CHECK(*read->find("transactionId") == "k");
  REQUIRE(seen->stored.size() == 1);
  CHECK(seen->stored[0].queue == queue_id{1});
  CHECK(settled == asked);
}

TEST_CASE_FIXTURE(session_stage, "broker_session: sends that come together are stored together, "
                                 "and a bad one among them harms no other") {
  constexpr const char* fields =
    R"("a":"PG","b":"orders","e":"1","f":"0","g":"9","h":"0","i":"UNIQ_KEY\u0001k\u0002")";
  auto both = frame_of(310, fields, "one");
  const auto second = frame_of(310, fields, "two");
  const auto codes_of = [&](const std::vector<char>& answers) {
    std::vector<std::int32_t> codes;
    for (std::span<const char> rest{answers}; !rest.empty();) {
      const auto one = reader.read(rest);
      codes.push_back(one->code);
      rest = rest.subspan(one->frame_bytes);
    }
    return codes;
  };
  both.insert(both.end(), second.begin(), second.end());
  CHECK(codes_of(ask(both)) == std::vector<std::int32_t>{0, 0});
  REQUIRE(seen->stored.size() == 1);
  CHECK(seen->stored[0].count == 2);

  const auto strict = system.spawn([](caf::event_based_actor*) -> caf::behavior {
    return {[](const local_send& batch) -> caf::result<send_receipt> {
      if (batch.drafts.view().find("two") == std::string_view::npos) return send_receipt{};
      return make_error(errc::message_illegal, "one of them is bad");
    }};
  });
  serve_by(caf::actor_cast<gateway_host_handle>(strict));
  CHECK(codes_of(ask(both)) == std::vector<std::int32_t>{0, 13});
}

TEST_CASE_FIXTURE(session_stage,
                  "broker_session: unknown requests are answered, one-way ones never") {
  CHECK(code(ask(9'999, "")) == response_code::request_code_not_supported);
  CHECK(ask(9'999, "", "", remoting::oneway_flag).empty());
  CHECK(settled == asked); // it takes no room any more
  CHECK(code(ask(11, "")) == response_code::system_error);
}

TEST_CASE_FIXTURE(session_stage,
                  "broker_session: a client pulls what its heartbeat subscribes to") {
  const auto pull = R"("consumerGroup":"CG","topic":"orders","queueId":"0","queueOffset":"0",
    "maxMsgNums":"32","sysFlag":"0","commitOffset":"0","suspendTimeoutMillis":"0")";
  CHECK(code(ask(11, pull)) == response_code::subscription_not_exist);
  CHECK(code(ask(34, "", heartbeat)) == response_code::success);
  CHECK(seen->joins == std::vector<std::string>{"c1"});
  CHECK(code(ask(11, pull)) == response_code::pull_not_found);
  REQUIRE(seen->pulls.size() == 1);
  CHECK(seen->pulls[0].client.value == "c1");
  CHECK(seen->pulls[0].filter.codes == std::vector<std::int32_t>{'a'});
}

TEST_CASE_FIXTURE(session_stage, "broker_session: a broker that cannot tell a group's offset does "
                                 "not say that there is none") {
  const auto offset = R"("consumerGroup":"CG","topic":"orders","queueId":"0")";
  const auto committed_only = std::string{offset} + R"(,"setZeroIfNotFound":"false")";
  CHECK(code(ask(14, committed_only)) == response_code::query_not_found);
  const auto busy = system.spawn([](caf::event_based_actor*) -> caf::behavior {
    return {[](const fetch_offsets&) -> caf::result<committed_offsets> {
      return make_error(errc::system_busy, "the group is being loaded");
    }};
  });
  serve_by(caf::actor_cast<gateway_host_handle>(busy));
  CHECK(code(ask(14, offset)) == response_code::system_busy);
}

TEST_CASE_FIXTURE(session_stage, "broker_session: a key query cannot search all topics") {
  const auto* query =
    R"("topic":"","key":"k","maxNum":"32","beginTimestamp":"0","endTimestamp":"9")";
  CHECK(code(ask(12, query)) == response_code::topic_not_exist);
}

TEST_CASE_FIXTURE(session_stage, "broker_session: nothing follows a frame that cannot be read") {
  system.send(session, client_input{std::vector<char>{0, 0, 0, 5, 0, 0, 0, 1, '['}});
  CHECK(ask(9'999, "").empty());
}

} // namespace broker_session_actor_test
