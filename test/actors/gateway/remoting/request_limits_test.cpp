#include <doctest/doctest.h>
#include <random>

#include "actors/gateway/client_limits.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/remoting/membership_ledger.hpp"
#include "actors/gateway/remoting/request_limits.hpp"
#include "messages/remoting/frame.hpp"
#include "messages/remoting/native_request.hpp"

namespace request_limits_test {

using namespace cafmq;
using namespace cafmq::gateway;

using remoting::header_format;
using remoting::request_code;

namespace {

std::vector<char> frame_of(request_code code, const remoting::command_fields& fields = {},
                           const std::string& body = {},
                           header_format format = header_format::json) {
  std::vector<char> frame;
  remoting::append_request(frame, format, code, 1, 0, fields, body);
  return frame;
}

std::string refusal_of(const std::vector<char>& frame) {
  const auto screened = screen_requests(frame);
  REQUIRE(screened);
  CHECK(screened->admitted.empty() != screened->responses.empty());
  return screened->refusal ? sentence(screened->refusal) : "";
}

} // namespace

TEST_CASE("request_limits: each request takes a name at the limit, and refuses a longer one") {
  for (const auto code : served_request_codes())
    for (const auto format : {header_format::json, header_format::binary}) {
      CHECK(refusal_of(frame_of(code, {{"topic", std::string(1'024, 't')}}, {}, format)).empty());
      CHECK(refusal_of(frame_of(code, {{"topic", std::string(1'025, 't')}}, {}, format))
            == "the request has 1025 bytes in the field topic; the limit is 1024");
    }
}

TEST_CASE("request_limits: a client with a namespace gets no route and joins no group") {
  for (const auto code : {request_code{105}, request_code::heart_beat}) {
    CHECK(refusal_of(frame_of(code, {{"ns", "staging"}})).starts_with("namespaceV2 is not"));
    CHECK(refusal_of(frame_of(code, {{"ns", ""}})).empty());
  }
}

TEST_CASE("request_limits: JSON is counted before it is parsed, outside of its strings") {
  const std::string many(json_containers_max + 1, '{');
  CHECK(refusal_of(frame_of(request_code::heart_beat, {}, many)).ends_with("the limit is 65536"));
  CHECK(refusal_of(frame_of(request_code::heart_beat, {}, R"("\")" + many)).empty());
  CHECK(refusal_of(frame_of(request_code::send_message, {}, many)).empty());
}

TEST_CASE("request_limits: of the native requests, only returned messages may be large") {
  const std::string body(5 << 20, 'x');
  const auto refusal_for = [&](std::string_view type) {
    return refusal_of(frame_of(request_code::native_request, remoting::native_fields(type), body));
  };
  CHECK(refusal_for("return_messages").empty());
  CHECK_FALSE(refusal_for("update_topic").empty());
}

TEST_CASE("request_limits: a request cannot pass as a send by having two codes") {
  const std::string header = R"({"code":310,"code":34})";
  std::vector<char> frame{0, 0, 0, static_cast<char>(header.size() + 4),
                          0, 0, 0, static_cast<char>(header.size())};
  frame.insert(frame.end(), header.begin(), header.end());
  CHECK_FALSE(remoting::command_reader{}.read(frame));
}

TEST_CASE("request_limits: admitted frames keep their bytes and order, also when damaged") {
  std::mt19937 random{1};
  const auto codes = served_request_codes();
  int compared = 0;
  for (int round = 0; round < 1'000; ++round) {
    std::vector<char> bytes, passed;
    for (int i = 0; i < 5; ++i)
      remoting::append_request(bytes, static_cast<header_format>(random() % 2),
                               codes[random() % codes.size()], i, 0, {{"topic", "t"}}, "{}");
    if (round % 2 == 1) bytes[random() % bytes.size()] = static_cast<char>(random());
    remoting::frame_cutter cutter;
    const auto frames = cutter.take(bytes);
    const auto screened = frames ? screen_requests(*frames) : frames.error();
    if (!screened) continue;
    std::size_t count = 0;
    for (const auto& part : screened->admitted) {
      passed.insert(passed.end(), part.frames.begin(), part.frames.end());
      count += part.count;
    }
    REQUIRE((passed == *frames && count == cutter.count()));
    ++compared;
  }
  CHECK(compared >= 500);
}

TEST_CASE("membership_ledger: a repeated heartbeat is free, and a new client id is not") {
  membership_ledger ledger;
  std::vector<group_name> groups(6'000);
  for (std::size_t i = 0; i < groups.size(); ++i)
    groups[i].value = std::to_string(i);
  REQUIRE_FALSE(ledger.enter({"c"}, groups, {}));
  const auto bytes = ledger.bytes();
  CHECK_FALSE(ledger.enter({"c"}, groups, {}));
  CHECK(ledger.enter({"d"}, groups, {}));
  CHECK(ledger.enter({std::string(client_id_bytes_max + 1, 'c')}, {}, {}));
  CHECK(ledger.bytes() == bytes);
  ledger.leave_producers({"c"}, {"0"});
  CHECK(ledger.bytes() < bytes);
}

TEST_CASE("membership_ledger: the largest kept heartbeat counts once, and needs room") {
  membership_ledger ledger;
  CHECK(code_of(ledger.enter({"c"}, {}, {}, 999, 1'000)) == errc::system_busy);
  CHECK(ledger.bytes() == 0);
  CHECK_FALSE(ledger.enter({"c"}, {}, {}, 1'000, 1'000));
  CHECK_FALSE(ledger.enter({"c"}, {}, {}, 0, 1'000));
  CHECK_FALSE(ledger.enter({"c"}, {}, {}, 0, 10));
  CHECK(ledger.bytes() == 1'000);
}

} // namespace request_limits_test
