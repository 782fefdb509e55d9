#include <doctest/doctest.h>

#include "actors/gateway/remoting/relayed_requests.hpp"

namespace relayed_requests_test {

using namespace cafmq;

namespace {

constexpr auto json = remoting::header_format::json;

struct relay {
  /// Returns the opaque that the client gets.
  std::int32_t request(std::uint64_t tunnel, std::int32_t opaque, std::int32_t flag = 0) {
    std::vector<char> from_broker, to_client;
    remoting::append_request(from_broker, json, remoting::request_code::heart_beat, opaque, flag,
                             {{"key", "value"}}, "request");
    requests.append_for_client(to_client, tunnel, *reader.read(from_broker));
    const auto got = *reader.read(to_client);
    CHECK(got.body == "request");
    CHECK(got.find("key") != nullptr);
    return got.opaque;
  }

  auto reply(std::int32_t opaque) {
    std::vector<char> frame;
    remoting::append_answer(frame, {json, opaque}, remoting::answer{}, "reply");
    return requests.take_reply(*reader.read(frame));
  }

  gateway::relayed_requests requests;
  remoting::command_reader reader;
};

} // namespace

TEST_CASE_FIXTURE(relay, "relayed_requests: brokers that use one opaque get their own replies") {
  const std::int32_t opaques[] = {request(0, 7), request(1, 7)};
  for (const std::uint64_t tunnel : {1U, 0U}) {
    const auto got = reply(opaques[tunnel]);
    REQUIRE(got);
    CHECK(got->tunnel == tunnel);
    CHECK(reader.read(got->frame)->opaque == 7);
    CHECK(reader.read(got->frame)->body == "reply");
    CHECK_FALSE(reply(opaques[tunnel]));
  }
}

TEST_CASE_FIXTURE(relay, "relayed_requests: it keeps the last 64, and no oneway request") {
  CHECK_FALSE(reply(request(1, 7, remoting::oneway_flag)));
  const auto oldest = request(1, 1), second = request(1, 2);
  for (std::int32_t opaque = 3; opaque <= 65; ++opaque)
    request(1, opaque);
  CHECK_FALSE(reply(oldest));
  CHECK(reply(second));
}

} // namespace relayed_requests_test
