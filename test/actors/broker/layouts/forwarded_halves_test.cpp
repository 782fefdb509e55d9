#include <doctest/doctest.h>

#include "actors/broker/layouts/forwarded_halves.hpp"

namespace cafmq::forwarded_halves_test {

TEST_CASE("forwarded_halves: a decision is forwarded once, and only the newest halves are known") {
  forwarded_halves halves;
  for (std::int64_t i = 0; std::cmp_less_equal(i, forwarded_halves::size_max); ++i)
    halves.add("id", {i}, {{"b"}, {"orders"}});
  const auto is_forwarded = [&](const char* id, std::int64_t half) {
    return halves.take({{id, {half}, transaction_state::commit}, origin_entry({9})}).has_value();
  };
  CHECK_FALSE(is_forwarded("id", 0));
  CHECK_FALSE(is_forwarded("other id", 1));
  CHECK(is_forwarded("id", 1));
  CHECK_FALSE(is_forwarded("id", 1));
}

} // namespace cafmq::forwarded_halves_test
