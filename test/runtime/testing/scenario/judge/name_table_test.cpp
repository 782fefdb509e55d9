#include <deque>
#include <doctest/doctest.h>
#include <string>

#include "runtime/testing/scenario/judge/name_table.hpp"

namespace cafmq::scenario::name_table_test::name_table_test {
namespace {

TEST_CASE("name_table: names get numbers in the order in which they come, and keep them") {
  name_table table;
  CHECK(table.find("a") == name_table::unknown);
  std::deque<std::string> names; // views must stay valid
  for (int i = 0; i < 1'000; ++i)
    CHECK(table.add(names.emplace_back("shop " + std::to_string(i))) == i);
  CHECK(table.size() == 1'000);
  for (int i = 0; i < 1'000; ++i) {
    CHECK(table.find(names[static_cast<std::size_t>(i)]) == i);
    CHECK(table.add(names[static_cast<std::size_t>(i)]) == i);
    CHECK(table[i] == names[static_cast<std::size_t>(i)]);
  }
  CHECK(table.find("shop 1000") == name_table::unknown);
}

} // namespace
} // namespace cafmq::scenario::name_table_test::name_table_test
