#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/remoting/json_values.hpp"

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("json_values: numbers may be text, and what is absent is empty") {
  const auto data = parse(R"({"a":"7","b":8,"c":null,"d":[1],"e":"x"})", "a test");
  REQUIRE(data);
  CHECK(number_at(*data, "a") == 7);
  CHECK(number_at(*data, "b") == 8);
  CHECK(text_at(*data, "b") == "8");
  CHECK(text_at(*data, "c").empty());
  CHECK(number_at(*data, "z") == 0);
  CHECK(list_at(*data, "d").size() == 1);
  CHECK(list_at(*data, "e").empty());
  CHECK(text_at(*data, "z", "e") == "x");
  for (const auto* body : {"", "[]", "{", "7"})
    CHECK_MESSAGE(!parse(body, "a test"), body);
}

TEST_CASE(
  "json_values: a heartbeat with a million levels is refused, and does not end the broker") {
  const auto deep = std::string(1'000'000, '[') + std::string(1'000'000, ']');
  CHECK_FALSE(parse(R"({"clientID":)" + deep + "}", "a heartbeat").engaged());
}
