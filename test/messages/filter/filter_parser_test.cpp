#include <algorithm>
#include <doctest/doctest.h>
#include <string>

#include "messages/errors.hpp"
#include "messages/filter/property_filter.hpp"

namespace filter_parser_test {

using namespace cafmq;

namespace {

/// The column, and what is wrong there.
std::string problem(const std::string& expression) {
  const auto filter = property_filter::parse(expression);
  if (filter) return "none";
  CHECK(code_of(filter.error()) == errc::subscription_parse_failed);
  const auto text = sentence(filter.error());
  return text.substr(std::min(text.find("' is wrong at column "), text.size() - 1) + 21);
}

} // namespace

TEST_CASE("filter_parser: a wrong expression is refused with its column and what to do") {
  CHECK(problem("a > ")
        == "5: the expression ends too early; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("")
        == "1: the expression ends too early; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("a != 3") == "3: != is not known; write <>");
  CHECK(problem("a = \"x\"") == "5: texts stand in single quotes: 'text'");
  CHECK(problem("a = 'x") == "5: this text has no end; write ' behind it");
  CHECK(problem("a = 3 b = 4") == "7: 'b' cannot stand here; join two conditions with AND or OR");
  CHECK(problem("a LIKE 'x%'")
        == "3: 'LIKE' cannot stand here; write CONTAINS, STARTSWITH or ENDSWITH");
  CHECK(problem("a < 10bbb") == "7: 'bbb' cannot stand here; join two conditions with AND or OR");
  CHECK(problem("a and between 2 and 10")
        == "7: 'BETWEEN' cannot stand here; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("a between 10 and 0")
        == "11: nothing is between these; write the smaller number first");
  CHECK(problem("a = NULL") == "5: nothing equals NULL; write IS NULL or IS NOT NULL");
  CHECK(problem("a > 'x'") == "5: 'x' is no number; only = and <> compare texts");
  CHECK(problem("a > TRUE") == "5: only numbers are less or greater");
  CHECK(problem("'x' in ('x')") == "1: only a property can be IN a list");
  CHECK(problem("a in (1, 2)") == "7: '1' cannot stand here; IN compares texts: write ('a', 'b')");
  CHECK(problem("a = 1 and 5") == "11: 5 is no condition; compare it with a property");
  CHECK(problem("a > 100000000000000000000000") == "5: this number is too large");
  CHECK(problem("a > 007") == "5: a whole number has no 0 in front");
  CHECK(problem("(a = 1") == "7: the expression ends too early; write ) here");
  CHECK(problem("a = 'ü' §") == "9: this character has no meaning here"); // characters, not bytes
  CHECK(problem("a = 1 /* b") == "6: a comment has no end; write */ behind it");
}

TEST_CASE("filter_parser: neither brackets nor long chains exhaust the stack") {
  CHECK(problem(std::string(50'000, '(')) == "101: more than 100 brackets inside each other");
  CHECK(problem(std::string(50'000, '-') + "a") != "none"); // a comment
  std::string chain = "a = 1", not_chain;
  for (int i = 0; i < 900; ++i)
    chain += " or a = 1";
  CHECK(property_filter::parse(chain));
  for (int i = 0; i < 900; ++i)
    chain += " or a = 1";
  CHECK(problem(chain).find("more than 1000 parts depend on each other") != std::string::npos);
  for (int i = 0; i < 1'000; ++i)
    not_chain += "NOT ";
  CHECK(problem(not_chain + "a").find("brackets") != std::string::npos);
  CHECK_FALSE(property_filter::parse(std::string(70'000, ' ')));
}

} // namespace filter_parser_test
