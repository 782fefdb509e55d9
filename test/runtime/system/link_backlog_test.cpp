#include <doctest/doctest.h>

#include "runtime/system/link_backlog.hpp"

namespace cafmq::test::link_backlog_test {

using namespace std::chrono_literals;

TEST_CASE("link_backlog: a slow link holds back reads, and a large stalled one is closed") {
  constexpr std::size_t mib = std::size_t{1024} * 1024;
  const link_backlog::time_point start{};
  int slow = 0, frozen = 0, small = 0;
  link_backlog links;
  links.set_limit(64 * mib);
  for (const auto* link : {&slow, &frozen, &small})
    CHECK(links.update(link, mib, false, start));
  CHECK(links.moving_bytes(start + 999ms) == 3 * mib);
  CHECK(links.update(&slow, 100 * mib, true, start + 1s));
  CHECK(links.update(&frozen, 63 * mib, false, start + 1s));
  CHECK(links.moving_bytes(start + 1s) == 100 * mib);
  CHECK(links.update(&small, 2 * mib, false, start + 1s));
  CHECK_FALSE(links.update(&frozen, 63 * mib, false, start + 1s));
  CHECK(links.update(&slow, 0, true, start + 1s));
  CHECK(links.moving_bytes(start + 1s) == 0);
}

} // namespace cafmq::test::link_backlog_test
