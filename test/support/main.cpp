#define DOCTEST_CONFIG_IMPLEMENT
#include <cstdlib>
#include <doctest/doctest.h>
#include <iostream>

#include "actors/support/expensive_checks.hpp"
#include "support/skipping.hpp"

namespace {

bool has_skipped = false;

} // namespace

void cafmq::test::skip(std::string_view why) {
  std::cout << "skipped: " << why << '\n';
  has_skipped = true;
}

int main(int count, char** arguments) {
  constexpr int skipped = 77;           // SKIP_RETURN_CODE in CMakeLists.txt
  ::setenv("CAFMQ_TEST_CORES", "8", 0); // the threads of a production machine, unless it is set
  cafmq::set_expensive_checks(true);
  const int result = doctest::Context{count, arguments}.run();
  return result == 0 && has_skipped ? skipped : result;
}
