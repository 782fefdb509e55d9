#include <doctest/doctest.h>

#include "actors/gateway/remoting/go_away.hpp"
#include "messages/tunnel.hpp"

namespace go_away_test {

using namespace cafmq;

namespace {

constexpr int send_code = 310, oneway_flag = 2, java_5_3_1 = 475;

std::string java_frame(int code, int flag = 0, int version = java_5_3_1 + 2) {
  const auto header = R"({"language":"JAVA","opaque":7,"code":)" + std::to_string(code)
                      + R"(,"flag":)" + std::to_string(flag) + R"(,"version":)"
                      + std::to_string(version) + "}";
  const std::string zeros(3, '\0');
  return zeros + static_cast<char>(header.size() + 4) + zeros + static_cast<char>(header.size())
         + header;
}

} // namespace

TEST_CASE("go_away: only a request that the client will repeat can get it") {
  const auto takes = [](const std::string& frame) {
    remoting::command_reader reader;
    return gateway::takes_go_away(*reader.read(frame));
  };
  CHECK(takes(java_frame(send_code)));
  CHECK_FALSE(takes(java_frame(send_code, oneway_flag)));
  CHECK_FALSE(takes(java_frame(send_code, 0, java_5_3_1)));
}

} // namespace go_away_test
