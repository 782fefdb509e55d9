#include <algorithm>
#include <doctest/doctest.h>
#include <map>
#include <string>

#include "actors/broker/deferred/delay/recall_table.hpp"

namespace recall_table_test {

using namespace cafmq;

TEST_CASE("recall_table: it agrees with a map while it grows, shrinks and gets names again") {
  constexpr std::int64_t names = 331;
  recall_table table;
  std::map<std::string, wall_time_ms> model;
  CHECK_FALSE(table.contains("0"));
  for (wall_time_ms now = 1; now < 150; ++now) {
    for (std::int64_t i = 0; now % 50 < 20 && i < 40; ++i) {
      const auto name = std::to_string((now * 97 + i * i) % names);
      const auto due = now + i * 7 % 23;
      table.add(name, due);
      model[name] = std::max(model[name], due);
    }
    table.expire(now);
    std::int64_t wrong = 0;
    for (std::int64_t i = 0; i < names; ++i)
      if (const auto name = std::to_string(i); table.contains(name) != (model[name] > now)) ++wrong;
    REQUIRE(wrong == 0);
  }
}

} // namespace recall_table_test
