#include <doctest/doctest.h>

#include "actors/support/expensive_checks.hpp"
#include "runtime/testing/simulation/deterministic_system.hpp"
#include "support/failed_assertion.hpp"

namespace expensive_checks_test {

using namespace cafmq;

TEST_CASE("expensive_checks: a failure aborts, and names the condition, the file and the line") {
  const int owners = 2;
  const auto line = std::to_string(__LINE__ + 1);
  const auto text = test::failed_assertion([&] { CAFMQ_EXPENSIVE_ASSERT(owners == 1); });
  CHECK(text.find("expensive_checks_test.cpp:" + line) != std::string::npos);
  CHECK(text.find("owners == 1") != std::string::npos);
  CHECK(test::failed_assertion([&] { CAFMQ_EXPENSIVE_ASSERT(owners == 2); }).empty());
}

TEST_CASE("expensive_checks: nothing is evaluated until a simulator turns them on") {
  int evaluations = 0;
  const auto count = [&] { return ++evaluations > 0; };
  set_expensive_checks(false);
  CAFMQ_EXPENSIVE_ASSERT(count());
  CHECK(evaluations == 0);
  const simulation::deterministic_system system{1};
  CAFMQ_EXPENSIVE_ASSERT(count());
  CHECK(evaluations == 1);
}

} // namespace expensive_checks_test
