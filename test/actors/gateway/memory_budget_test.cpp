#include <doctest/doctest.h>
#include <list>
#include <random>

#include "actors/gateway/memory_budget.hpp"

namespace memory_budget_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

constexpr std::size_t mib = std::size_t{1024} * 1024;

struct connection {
  explicit connection(const std::shared_ptr<memory_budget>& budget)
      : account(std::make_shared<memory_account>(budget, [this] { ++evictions; })) {}

  int evictions = 0;
  std::shared_ptr<memory_account> account;
  memory_lease lease{account};
};

} // namespace

TEST_CASE("memory_budget: the largest connection is evicted, once") {
  const auto budget = std::make_shared<memory_budget>(64 * mib);
  connection large{budget}, small{budget};
  CHECK(large.lease.resize(60 * mib));
  CHECK(budget->is_tight());
  CHECK(small.lease.resize(5 * mib));
  CHECK_FALSE(large.lease.resize(70 * mib));
  CHECK(large.evictions == 1);
  CHECK(budget->used_bytes() == 5 * mib);
}

TEST_CASE("memory_budget: large work that can be refused evicts nobody") {
  const auto budget = std::make_shared<memory_budget>(64 * mib);
  connection first{budget}, second{budget};
  CHECK(first.lease.try_resize(48 * mib));
  CHECK_FALSE(second.lease.try_resize(32 * mib));
  CHECK(budget->used_bytes() == 48 * mib);
  CHECK(second.lease.try_resize(mib / 8));
  CHECK(first.evictions + second.evictions == 0);
}

TEST_CASE("memory_budget: many small strangers do not displace a user") {
  const auto budget = std::make_shared<memory_budget>(64 * mib);
  connection user{budget};
  user.account->mark_authenticated();
  std::list<connection> strangers;
  for (std::size_t i = 0; i < 200; ++i) {
    strangers.emplace_back(budget).lease.resize(mib);
    CHECK(user.lease.resize(i % 2 * 32 * mib));
  }
}

TEST_CASE("memory_budget: it is never exceeded, and all is given back") {
  const auto budget = std::make_shared<memory_budget>(64 * mib);
  std::mt19937 random{1};
  std::list<connection> all;
  for (int step = 0; step < 2'000; ++step) {
    if (all.size() < 30) all.emplace_back(budget);
    std::next(all.begin(), static_cast<int>(random() % all.size()))
      ->lease.resize(random() % (8 * mib));
    all.remove_if([](const connection& one) { return one.evictions > 0; });
    REQUIRE(budget->used_bytes() <= 64 * mib);
  }
  all.clear();
  CHECK(budget->used_bytes() == 0);
}

} // namespace memory_budget_test
