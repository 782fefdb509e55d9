#include <doctest/doctest.h>

#include "runtime/format/sparkline.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("sparkline: the largest number is as high as the line, and only zero is at its foot") {
  CHECK(sparkline({0, 1, 50, 100}, 4) == "▁▂▅█");
  CHECK(sparkline({0, 0}, 2) == "▁▁");
  CHECK(sparkline({7}, 1) == "█");
}

TEST_CASE("sparkline: it shows the last numbers, and is as wide as asked in any case") {
  CHECK(sparkline({9, 9, 0, 1}, 2) == "▁█");
  CHECK(sparkline({1}, 3) == "  █");
  CHECK(sparkline({}, 2) == "  ");
}

TEST_CASE("rate_history: a counter's growth by second, whatever the time between readings") {
  rate_history history;
  const rate_history::time_point start{};
  history.add(1'000, start);
  CHECK(history.latest() == 0);
  history.add(1'500, start + 500ms);
  CHECK(history.latest() == 1'000);
  history.add(1'700, start + 2'500ms);
  CHECK(history.rates() == std::vector<std::int64_t>{1'000, 100});
}

TEST_CASE("rate_history: a counter that went back has started again") {
  rate_history history;
  const rate_history::time_point start{};
  history.add(1'000, start);
  history.add(30, start + 1s);
  CHECK(history.latest() == 30);
}

TEST_CASE("rate_history: old rates make room for new ones") {
  rate_history history;
  for (std::size_t i = 0; i <= rate_history::rates_max + 5; ++i)
    history.add(0, rate_history::time_point{} + i * 1s);
  CHECK(history.rates().size() == rate_history::rates_max);
}
