#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "messages/codec/properties.hpp"
#include "messages/errors.hpp"
#include "messages/filter/property_filter.hpp"

namespace property_filter_test {

using namespace cafmq;

namespace {

using pairs = std::vector<std::pair<std::string, std::string>>;

bool accepts(const std::string& expression, const pairs& properties) {
  const auto filter = property_filter::parse(expression);
  REQUIRE_MESSAGE(filter, sentence(filter.error()));
  std::string block;
  for (const auto& [name, value] : properties)
    append_property(block, name, value);
  return filter->accepts(block);
}

struct row {
  std::string expression;
  pairs properties;
  bool wanted;
};

void check(const std::vector<row>& table) {
  for (const auto& one : table) {
    CAPTURE(one.expression);
    CHECK(accepts(one.expression, one.properties) == one.wanted);
  }
}

} // namespace

TEST_CASE("C10 property_filter: compares numbers, texts and truths") {
  check({
    {"a > 3", {{"a", "4"}}, true},
    {"a > 3", {{"a", "3"}}, false},
    {"a >= 3 and a <= 3", {{"a", "3"}}, true},
    {"a < 3", {{"a", "-4"}}, true},
    {"a > -5", {{"a", "-4"}}, true},
    {"a = 3", {{"a", "+3"}}, true},
    {"a <> 4", {{"a", "5"}}, true},
    {"a > 3.14", {{"a", "3.1415"}}, true},
    {"a > 3.1E10", {{"a", "3.1415E10"}}, true},
    {"a > .5", {{"a", " 1d "}}, true},
    {"a = 'hello'", {{"a", "hello"}}, true},
    {"a = 'it''s'", {{"a", "it's"}}, true},
    {"a = 'Hello'", {{"a", "hello"}}, false},
    {"a = TRUE or b = false", {{"a", "true"}, {"b", "x"}}, true},
    {"a = TRUE", {{"a", "yes"}}, false},
    {"a > b", {{"a", "10"}, {"b", "9"}}, true},   // as numbers
    {"a = b", {{"a", "1"}, {"b", "1.0"}}, false}, // as texts
    {"a > 3000000000", {{"a", "3000000001"}}, true},
    {"-a = 3", {{"a", "-3"}}, false}, // a text has no sign
  });
}

TEST_CASE("C10 property_filter: ranges, lists and parts of texts") {
  check({
    {"a between 2 and 10", {{"a", "2"}}, true},
    {"a between 2 and 10", {{"a", "10"}}, true},
    {"a between 2 and 10", {{"a", "11"}}, false},
    {"a not between 2 and 10", {{"a", "11"}}, true},
    {"a not between 2 and 10", {{"a", "3"}}, false},
    {"a in ('3', '4', '5')", {{"a", "4"}}, true},
    {"a in ('5', '3')", {{"a", "4"}}, false},
    {"a not in ('3', '4')", {{"a", "8"}}, true},
    {"a contains 'ell'", {{"a", "hello"}}, true},
    {"a startswith 'he' and a endswith 'lo'", {{"a", "hello"}}, true},
    {"a not contains 'x'", {{"a", "hello"}}, true},
    {"a not startswith 'he'", {{"a", "hello"}}, false},
  });
}

TEST_CASE("C10 property_filter: what a message does not have is unknown") {
  check({
    {"a is null", {}, true},
    {"a is null", {{"a", "1"}}, false},
    {"a is not null", {}, false},
    {"a is not null", {{"a", "1"}}, true},
    {"a = 1", {}, false},
    {"a <> 1", {}, false},
    {"not (a = 1)", {}, false},
    {"a = 1 or b = 2", {{"b", "2"}}, true},
    {"a = 1 and b = 2", {{"b", "2"}}, false},
    {"not (a = 1 and b = 2)", {{"b", "3"}}, true}, // one is false, whatever the other is
    {"'x' = a", {}, false},
    {"not ('x' = a)", {}, true}, // only an unknown left side makes it unknown
    {"a = b", {}, true},
    {"a in ('1')", {}, false},
    {"a not in ('1')", {}, false},
    {"a contains '1'", {}, false},
    {"a not contains '1'", {}, false},
    {"not (a contains '1')", {}, true},
    {"null", {}, false},
    {"not a", {{"a", "x"}}, true}, // a text is no truth
    {"not a", {}, false},
  });
}

TEST_CASE(
  "C10 property_filter: a text where a number belongs means that the message is not wanted") {
  check({
    {"a > 3", {{"a", "many"}}, false},
    {"a <> 3", {{"a", "many"}}, false},
    {"not (a > 3)", {{"a", "many"}}, false},
    {"a > 3 or b = 1", {{"a", "many"}, {"b", "1"}}, false},
    {"b = 1 or a > 3", {{"a", "many"}, {"b", "1"}}, true}, // decided before
    {"a > 3", {{"a", "4.5"}}, false},                      // 3 is whole, so a is to be
    {"a > 3.0", {{"a", "4.5"}}, true},
    {"a > 3", {{"a", "3000000000"}}, false}, // more than 32 bits
    {"a > b", {{"a", "x"}, {"b", "1"}}, false},
    {"a > 1.5", {{"a", "inf"}}, false},
    {"a > 1.5", {{"a", "Infinity"}}, true},
  });
}

TEST_CASE("C10 property_filter: AND binds before OR, comments and line ends are blanks") {
  check({
    {"a = 1 or a = 2 and b = 3", {{"a", "1"}}, true},
    {"(a = 1 or a = 2) and b = 3", {{"a", "1"}}, false},
    {"a = 1 -- one\n and /* and\n two */ b = 2", {{"a", "1"}, {"b", "2"}}, true},
    {"TRUE", {}, true},
    {"_a$1 = 5", {{"_a$1", "5"}}, true},
  });
}

} // namespace property_filter_test
