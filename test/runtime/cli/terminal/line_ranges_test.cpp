#include <doctest/doctest.h>

#include "runtime/cli/terminal/line_ranges.hpp"

namespace cafmq::program::line_ranges_test {

TEST_CASE("line_ranges: neighbouring lines share a range, in any order") {
  line_ranges lines;
  CHECK(lines.empty());
  lines.add(7, 9);
  lines.add(3, 3);
  lines.add(12, 12);
  CHECK(lines.text() == "3, 7-9, 12");
  lines.add(10, 11);
  lines.add(2, 2);
  CHECK(lines.text() == "2-3, 7-12");
  lines.add(8, 8);
  lines.add(4, 6);
  CHECK(lines.text() == "2-12");
}

} // namespace cafmq::program::line_ranges_test
