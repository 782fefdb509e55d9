#include <doctest/doctest.h>

#include "messages/remoting/command_peek.hpp"

namespace cafmq::remoting::command_peek_test {

TEST_CASE("command_peek: reads compact headers in any order, whatever their fields contain") {
  for (
    const std::string header : {
      R"({"code":310,"extFields":{"i":"},\"opaque\":1}"},"flag":2,"language":"JAVA","opaque":-7})",
      R"({"code":310,"version":317,"opaque":-7,"flag":2,"remark":"","extFields":{"flag":0}})",
      "{\"opaque\":-7,\"flag\":2,\"code\":310}\n",
    }) {
    CAPTURE(header);
    command read;
    REQUIRE(peek_json_header(header, read));
    CHECK(read.code == 310);
    CHECK(read.flag == 2);
    CHECK(read.opaque == -7);
  }
}

TEST_CASE("command_peek: leaves every other header to the full parser") {
  for (const std::string header : {
         "",
         "{",
         "{}",
         R"({"code": 310,"flag":0,"opaque":1})",
         R"({"code":310,"opaque":1})",
         R"({"code":310,"flag":0,"opaque":1.5})",
         R"({"code":310,"flag":0,"opaque":4294967296})",
         R"({"code":310,"flag":0,"opaque":1,"extFields":{})",
         R"({"code":310,"extFields":{},"flag":2,"other":{},"opaque":1})",
         R"({"code":310,"flag":0,"remark":"\",\"opaque\":2","opaque":1})",
       }) {
    CAPTURE(header);
    command read;
    CHECK_FALSE(peek_json_header(header, read));
  }
}

} // namespace cafmq::remoting::command_peek_test
