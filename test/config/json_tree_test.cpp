#include <doctest/doctest.h>

#include "config/json_tree.hpp"

using namespace cafmq;

TEST_CASE("json_tree: each value knows its key and its line") {
  const auto [top, faults] = read_json(R"({
  "name": "x",
  "list": [
    1
    ,
    {"deep":
      true}
  ],
  "name":
    ["a", "b"]
})",
                                       "f.json");
  CHECK(faults.empty());
  REQUIRE(top.parts.size() == 3);
  CHECK(top.find("name") == &top.parts[0]);
  CHECK(top.find("none") == nullptr);
  const auto& list = top.parts[1];
  CHECK(list.line == 3);
  CHECK(list.value.what == scanned_value::shape::mixed);
  CHECK(list.parts.at(0).line == 4);
  CHECK(list.parts.at(1).line == 6);
  CHECK(list.parts.at(1).parts.at(0).line == 6);
  CHECK(std::get<bool>(list.parts[1].parts[0].value.value));
  CHECK(top.parts[2].line == 9);
  CHECK(std::get<std::vector<std::string>>(top.parts[2].value.value)
        == std::vector<std::string>{"a", "b"});
}

TEST_CASE("json_tree: what is not JSON is one fault with its line, whatever it is") {
  const auto line_of = [](std::string_view text) {
    const auto faults = read_json(text, "f").faults;
    REQUIRE(faults.size() == 1);
    return to_line(faults[0]);
  };
  CHECK(line_of("").starts_with("f:1: is not JSON here: "));
  CHECK(line_of("{\n\"a\": 1,\n}")
        == "f:3: is not JSON here: unexpected '}'; expected string literal; is there a trailing "
           "comma before it?");
  CHECK(line_of("[\n\"\xFF\"]") == "f:2: is not UTF-8 text here");
  CHECK(line_of("[\"UTF-8\" x]") == "f:1: is not JSON here: invalid literal");
  CHECK(line_of("\xFF\xFE{") == "f:1: is UTF-16 text; save it as UTF-8");
  CHECK(line_of("{\n// note\n}").contains("; JSON has no comments"));
  CHECK(line_of("{\u201Ca\u201D: 1}").contains("; use straight quotation marks"));
  CHECK(line_of("[x]") == "f:1: is not JSON here: invalid literal; last read: '[x'");
  CHECK(line_of("[\n\xFF]").starts_with("f:2: is not JSON here: "));
  CHECK(line_of("[\"" + std::string(10'000, 'x')).size() < 300);
  CHECK(line_of(std::string(1'000'000, '[')) == "f:1: is nested too deeply here");
}

TEST_CASE("json_tree: a syntax error does not quote a string, which may be a password") {
  for (const char* text : {"{\"secretKey\": \"hunter2\n}", R"({"secretKey": "hunter2" x})"}) {
    const auto said = cafmq::to_lines(cafmq::read_json(text, "client.json").faults);
    CHECK(said.starts_with("client.json:1: is not JSON"));
    CHECK(said.find("hunter2") == std::string::npos);
  }
}
