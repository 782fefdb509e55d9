#include <array>
#include <doctest/doctest.h>
#include <string>

#include "runtime/system/client_read_budget.hpp"

namespace cafmq::client_read_budget_test {

TEST_CASE("client_read_budget: a turn is bounded, and clients that are always ready take turns") {
  client_read_budget budget;
  std::array<std::uint64_t, 5> rounds{};
  std::string reads;
  for (int turn = 0; turn < 4; ++turn, reads += ' ') {
    budget.begin_turn();
    for (std::size_t client = 0; client < rounds.size(); ++client) {
      if (!budget.may_read(rounds[client])) continue;
      budget.charge(client_read_budget::turn_bytes / 2);
      reads += std::to_string(client);
    }
  }
  CHECK(reads == "01 23 4 01 ");
}

} // namespace cafmq::client_read_budget_test
