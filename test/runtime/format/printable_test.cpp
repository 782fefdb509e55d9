#include <doctest/doctest.h>

#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace printable_test {

using namespace cafmq;

TEST_CASE("printable: what controls a terminal is escaped, and other text stays") {
  CHECK(printable_line("a\x1b[2J\r\n\t\x7f") == R"(a\u001b[2J\r\n\t\u007f)");
  CHECK(printable_line(std::string_view{"a\0b", 3}) == R"(a\u0000b)");
  CHECK(printable_line("\xc2\x9b|\x9b|\xe2\x80\xa8") == R"(\u009b|\x9b|\u2028)");
  CHECK(printable_line("größe 订单 😀 C:\\n") == "größe 订单 😀 C:\\n");
  CHECK(printable_line("cut \xe8\xae") == R"(cut \xe8\xae)");
}

TEST_CASE("printable: text of several lines keeps its line feeds and tabs only") {
  CHECK(printable_lines("a\n\tb\r\x1b") == "a\n\tb\\r\\u001b");
}

TEST_CASE("printable: a cell cannot add a row or move the columns of a table") {
  text_table table{{"client", "state"}};
  table.add({"a\nb\x1b", "up"});
  CHECK(table.render() == "client      state\na\\nb\\u001b  up\n");
  CHECK(shortened("a\xc2\x9b"
                  "2J",
                  10)
        == "a\uFFFD2J");
}

} // namespace printable_test
