#include <doctest/doctest.h>

#include "actors/gateway/remoting/go_away.hpp"
#include "actors/rules/proxy_drain_request.hpp"

namespace go_away_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

constexpr int send_code = 310, pull_code = 11, oneway_flag = 2, java_5_3_1 = 475;
constexpr gateway::proxy_drain::time_point opened{};

std::string java_frame(int code, int flag = 0, int version = java_5_3_1 + 2) {
  const auto header = R"({"language":"JAVA","opaque":7,"code":)" + std::to_string(code)
                      + R"(,"flag":)" + std::to_string(flag) + R"(,"version":)"
                      + std::to_string(version) + "}";
  const std::string zeros(3, '\0');
  return zeros + static_cast<char>(header.size() + 4) + zeros + static_cast<char>(header.size())
         + header;
}

tunnel_input input_of(const std::string& frames) { return {{frames.begin(), frames.end()}}; }

} // namespace

TEST_CASE("proxy_drain: only sends that the client will repeat get GO_AWAY") {
  const auto others = java_frame(pull_code) + java_frame(send_code, oneway_flag)
                      + java_frame(send_code, 0, java_5_3_1);
  gateway::proxy_drain drain;
  drain.renew(opened);
  auto input = input_of(others);
  CHECK(drain.redirect(input, opened, opened + 3s).empty());
  CHECK_FALSE(drain.renew(opened));

  input = input_of(others + java_frame(send_code) + others);
  const auto responses = drain.redirect(input, opened, opened + 3s);
  CHECK(input.frames == input_of(others + others).frames);
  remoting::command_reader reader;
  const auto response = reader.read(responses);
  REQUIRE(response);
  CHECK(response->code == 1500);
  CHECK(response->opaque == 7);
  CHECK(response->frame_bytes == responses.size());
  CHECK(drain.renew(opened));
  CHECK_FALSE(drain.renew(opened));
}

TEST_CASE("proxy_drain: a send on a new connection, or a repeated one, is served and reported") {
  for (const bool is_repeated : {false, true}) {
    gateway::proxy_drain drain;
    drain.renew(opened);
    auto input = input_of(java_frame(send_code));
    input.is_repeated = is_repeated;
    CHECK(drain.redirect(input, opened, opened + (is_repeated ? 4s : 2s)).empty());
    CHECK(input.frames == input_of(java_frame(send_code)).frames);
    CHECK(drain.renew(opened));
  }
}

TEST_CASE("proxy_drain: sends are served before it begins, and after its lease") {
  gateway::proxy_drain drain;
  auto input = input_of(java_frame(send_code));
  CHECK(drain.redirect(input, opened, opened + 10s).empty());
  CHECK_FALSE(drain.renew(opened + 10s));
  CHECK(drain.redirect(input, opened, opened + 10s + proxy_drain_lease).empty());
  CHECK(input.frames == input_of(java_frame(send_code)).frames);
}

} // namespace go_away_test
