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
  const std::string lead = "' is invalid at column ";
  const auto at = text.find(lead);
  return at == std::string::npos ? text : text.substr(at + lead.size());
}

} // namespace

TEST_CASE("filter_parser: a wrong expression is refused with its column and what to do") {
  CHECK(problem("a > ")
        == "5: the expression ends too early; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("")
        == "1: the expression ends too early; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("a = 1 AND CLUSTER = 'East'")
        == "11: brokers do not store CLUSTER; filter by a property of your own");
  CHECK(problem("a != 3") == "3: != is not known; write <>");
  CHECK(problem("a = \"x\"") == "5: strings need single quotes: 'text'");
  CHECK(problem("a = 'x") == "5: this string is not terminated; close it with '");
  CHECK(problem("a = 3 b = 4") == "7: 'b' is not allowed here; join two conditions with AND or OR");
  CHECK(problem("a LIKE 'x%'")
        == "3: 'LIKE' is not allowed here; write CONTAINS, STARTSWITH or ENDSWITH");
  CHECK(problem("a < 10bbb") == "7: 'bbb' is not allowed here; join two conditions with AND or OR");
  CHECK(problem("a and between 2 and 10")
        == "7: 'BETWEEN' is not allowed here; write a property, a number, a 'text', TRUE or FALSE");
  CHECK(problem("a between 10 and 0") == "11: the range is empty; write the smaller number first");
  CHECK(problem("a between null and -1") == "11: only numbers can be compared with < and >");
  CHECK(problem("a = NULL") == "5: nothing equals NULL; write IS NULL or IS NOT NULL");
  CHECK(problem("a > 'x'") == "5: 'x' is not a number; only = and <> compare strings");
  CHECK(problem("a > TRUE") == "5: only numbers can be compared with < and >");
  CHECK(problem("'x' in ('x')") == "1: only a property can be IN a list");
  CHECK(problem("a in (1, 2)")
        == "7: '1' is not allowed here; IN compares strings: write ('a', 'b')");
  CHECK(problem("a = 1 and 5") == "11: 5 is not a condition; compare it with a property");
  CHECK(problem("a > 100000000000000000000000") == "5: this number is too large");
  CHECK(problem("a > 007") == "5: an integer must not have a leading 0");
  CHECK(problem("(a = 1") == "7: the expression ends too early; write ) here");
  CHECK(problem("a = 'ü' §") == "9: this character is not allowed here"); // characters, not bytes
  CHECK(problem("a = 1 /* b") == "6: a comment is not terminated; close it with */");
}

TEST_CASE("filter_parser: a filter sees the constant properties that a delivery adds") {
  const auto usual = property_filter::parse("MSG_REGION = 'DefaultRegion' AND TRACE_ON = TRUE");
  REQUIRE(usual);
  CHECK(usual->accepts(""));
  CHECK_FALSE(usual->accepts("MSG_REGION\001South\002"));
  CHECK_FALSE(usual->accepts("TRACE_ON\001false\002"));
}

TEST_CASE("filter_parser: neither brackets nor long chains exhaust the stack") {
  CHECK(problem(std::string(50'000, '(')) == "101: more than 100 nested parentheses");
  CHECK(problem(std::string(50'000, '-') + "a") != "none"); // a comment
  std::string chain = "a = 1", not_chain;
  for (int i = 0; i < 900; ++i)
    chain += " or a = 1";
  CHECK(property_filter::parse(chain));
  for (int i = 0; i < 900; ++i)
    chain += " or a = 1";
  CHECK(problem(chain).find("more than 1000 nested operations") != std::string::npos);
  for (int i = 0; i < 1'000; ++i)
    not_chain += "NOT ";
  CHECK(problem(not_chain + "a").find("parentheses") != std::string::npos);
  CHECK_FALSE(property_filter::parse(std::string(70'000, ' ')));
}

} // namespace filter_parser_test
