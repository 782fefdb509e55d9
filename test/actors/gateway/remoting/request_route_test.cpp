#include <doctest/doctest.h>

#include "actors/gateway/remoting/request_route.hpp"

namespace request_route_test {

using namespace cafmq;
using gateway::repetition;
using gateway::request_target;
using remoting::request_code;

namespace {

gateway::request_route routed(request_code code, decltype(remoting::command::fields) fields = {},
                              std::string_view body = {}) {
  remoting::command request;
  request.code = static_cast<std::int32_t>(code);
  request.fields = std::move(fields);
  request.body = body;
  return gateway::route_of(request);
}

} // namespace

TEST_CASE("request_route: the broker's name is in the header, a send's short header, or a lock") {
  CHECK(routed(request_code::pull_message, {{"bname", "a"}}).broker == "a");
  CHECK(routed(request_code::send_message_v2, {{"n", "b"}}).broker == "b");
  CHECK(routed(request_code::pull_message, {{"n", "b"}}).broker.empty());
  CHECK(routed(request_code::lock_queues, {}, R"({"mqSet":[{"brokerName":"c"}]})").broker == "c");
  CHECK(routed(request_code::unlock_queues, {}, "not JSON").broker.empty());
}

TEST_CASE("request_route: requests without a queue go to the name server or to all brokers") {
  CHECK(routed(request_code::get_topic_route).target == request_target::name_server);
  CHECK(routed(request_code::heart_beat).target == request_target::heartbeat);
  CHECK(routed(request_code::get_consumer_list).target == request_target::member_list);
  CHECK(routed(request_code::query_message, {{"_UNIQUE_KEY_QUERY", "true"}}).target
        == request_target::any_broker);
  CHECK(routed(request_code::query_message).target == request_target::one_broker);
}

TEST_CASE("request_route: administration and unknown requests are never repeated") {
  CHECK(routed(request_code::send_batch_message).repeats == repetition::deduplicated);
  CHECK(routed(request_code::end_transaction).repeats == repetition::harmless);
  CHECK(routed(request_code::reset_offsets).repeats == repetition::never);
  CHECK(routed(static_cast<request_code>(9'999)).repeats == repetition::never);
}

} // namespace request_route_test
