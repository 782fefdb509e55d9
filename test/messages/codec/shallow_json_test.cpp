#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/codec/shallow_json.hpp"

using namespace cafmq;

TEST_CASE("shallow_json: levels are limited, and brackets in strings do not count") {
  const auto nested = [](std::size_t levels) {
    return std::string(levels, '[') + std::string(levels, ']');
  };
  CHECK(parse_shallow_json(nested(json_levels_max)).is_array());
  CHECK(parse_shallow_json(nested(json_levels_max + 1)).is_discarded());
  CHECK(parse_shallow_json("[" + nested(60) + "," + nested(60) + "]").is_array());
  CHECK(parse_shallow_json(R"("\")" + nested(100) + "\"").is_string());
  CHECK(parse_shallow_json(R"(["]]]\\",)" + nested(json_levels_max) + "]").is_discarded());
  CHECK(parse_shallow_json("]]").is_discarded());
}
