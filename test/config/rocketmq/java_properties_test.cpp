#include <doctest/doctest.h>

#include "config/rocketmq/java_properties.hpp"

namespace java_properties_test {

using namespace cafmq::rocketmq;
using lines = std::vector<java_property>;

TEST_CASE("java_properties: separators, comments and all three line ends") {
  CHECK(parse_java_properties("a=1\r b : 2 \r\n#c\\\n\fc 3\n!d\nd\ne = =5 # 6")
        == lines{{"a", "1", 1}, {"b", "2 ", 2}, {"c", "3", 4}, {"d", "", 6}, {"e", "=5 # 6", 7}});
}

TEST_CASE("java_properties: an odd number of backslashes continues a line") {
  CHECK(parse_java_properties("a=1\\\r\n   #2\nb=C:\\\\\nc\\\n d=3\\\n\ne=4\\")
        == lines{{"a", "1#2", 1}, {"b", "C:\\", 3}, {"cd", "3", 4}, {"e", "4", 7}});
}

TEST_CASE("java_properties: escapes in keys and values") {
  CHECK(parse_java_properties(R"(a\=b\ c=\u0041\t\:\q\u8ba2\uD83D\uDE00)")
        == lines{{"a=b c", "A\t:q订😀", 1}});
  CHECK(parse_java_properties(R"(path=C:\users)").front().is_malformed);
  CHECK(parse_java_properties(R"(path=\u12)").front().is_malformed);
}

TEST_CASE("java_properties: bytes are ISO 8859-1") {
  const auto value = parse_java_properties("a=ö").front().value;
  CHECK(value == "Ã¶");
  CHECK(as_latin1(value) == "ö");
  CHECK(as_latin1("订") == "订");
}

} // namespace java_properties_test
