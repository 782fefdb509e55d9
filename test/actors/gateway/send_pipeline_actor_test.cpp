// The window of a remoting session, in front of a broker that answers when the test says so.

#include <caf/event_based_actor.hpp>
#include <caf/response_promise.hpp>
#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <vector>

#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/send_pipeline_actor.hpp"
#include "support/deterministic_system.hpp"

namespace cafmq::send_pipeline_actor_test {
namespace {

constexpr std::size_t sends_per_window = 4;
constexpr int sends = 10;

/// Send number n goes to queue n.
struct broker_log {
  std::vector<int> queues;
  send_receipt receipt;
  std::vector<caf::response_promise> promises;
};

caf::behavior slow_broker(caf::event_based_actor* self, const std::shared_ptr<broker_log>& seen) {
  return {
    [=](const local_send& batch) {
      seen->queues.push_back(batch.queue.value);
      return seen->promises.emplace_back(self->make_response_promise());
    },
    [=](std::int32_t number) {
      auto& promise = seen->promises.at(static_cast<std::size_t>(number));
      if (number % 2 == 0)
        promise.deliver(seen->receipt);
      else
        promise.deliver(make_error(errc::system_busy));
    },
  };
}

struct window_stage {
  explicit window_stage(std::chrono::seconds timeout = {},
                        std::int32_t flag = remoting::oneway_flag)
      : send_timeout(timeout) {
    gateway::client_input input;
    const std::string body(gateway::fair_send_window_bytes / sends_per_window, 'x');
    for (int i = 0; i < sends; ++i)
      remoting::append_request(input.frames, remoting::header_format::json,
                               remoting::request_code::send_message_v2, i, flag,
                               {{"a", "shop"},
                                {"b", "orders"},
                                {"e", std::to_string(i)},
                                {"f", "0"},
                                {"g", "1"},
                                {"h", "0"}},
                               body);
    system.send(session, input);
  }
  ~window_stage() { seen->promises.clear(); } // they refer to the broker
  window_stage(const window_stage&) = delete;
  window_stage& operator=(const window_stage&) = delete;

  std::chrono::seconds send_timeout;
  test::deterministic_system system;
  std::shared_ptr<broker_log> seen = std::make_shared<broker_log>();
  caf::actor broker = system.spawn(slow_broker, seen);
  test::probe connection = system.spawn_probe();
  gateway::client_session session = gateway::spawn_broker_session(
    system.system(), {.client = connection.as<gateway::client_connection>(),
                      .broker = caf::actor_cast<gateway_host_handle>(broker),
                      .facts = {"DefaultCluster", "broker-a"},
                      .clock = system.clock(),
                      .keys = {1, 2, 3, 4},
                      .place = {.send_timeout = send_timeout}});
};

} // namespace

TEST_CASE_FIXTURE(window_stage, "send_pipeline: sends beyond the window follow each response") {
  CHECK(seen->queues == std::vector{0, 1, 2, 3});
  system.send(broker, std::int32_t{0}); // stored
  CHECK(seen->queues == std::vector{0, 1, 2, 3, 4});
  system.send(broker, std::int32_t{1}); // refused
  CHECK(seen->queues == std::vector{0, 1, 2, 3, 4, 5});
}

TEST_CASE_FIXTURE(window_stage, "send_pipeline: a client that disconnects loses no waiting send") {
  system.kill(connection);
  CHECK(seen->queues == std::vector{0, 1, 2, 3, 4, 5, 6, 7, 8, 9});
}

TEST_CASE("send_pipeline: with a timeout, waiting sends expire unless they are one-way") {
  using namespace std::chrono_literals;
  const auto passed_after = [](std::chrono::seconds wait, window_stage&& stage) {
    stage.system.advance(wait);
    stage.system.send(stage.broker, std::int32_t{0});
    return stage.seen->queues.size() - sends_per_window;
  };
  CHECK(passed_after(2s, window_stage{3s, 0}) == 1);
  CHECK(passed_after(4s, window_stage{3s, 0}) == 0);
  CHECK(passed_after(4s, window_stage{0s, 0}) == 1);
  CHECK(passed_after(4s, window_stage{3s, remoting::oneway_flag}) == 1);
}

TEST_CASE_FIXTURE(window_stage, "send_pipeline: the window grows with the time of a sync") {
  seen->receipt.commit_micros = 20'000;
  system.send(broker, std::int32_t{0});
  CHECK(seen->queues == std::vector{0, 1, 2, 3, 4, 5, 6, 7, 8, 9});
}

} // namespace cafmq::send_pipeline_actor_test
