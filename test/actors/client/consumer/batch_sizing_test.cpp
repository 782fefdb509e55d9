#include <doctest/doctest.h>

#include "actors/client/consumer/batch_sizing.hpp"

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE(
  "batch_sizing: one call before anything is measured, then what half a millisecond takes") {
  batch_sizing sizing{8};
  CHECK(sizing.messages() == 8);
  sizing.observe(100, 100 * 1us);
  CHECK(sizing.messages() == 504); // whole calls
  sizing.observe(8, 8 * 20ms);
  CHECK(sizing.messages() == 8);
  for (int i = 0; i < 200; ++i)
    sizing.observe(100, 100 * 5us);
  CHECK(sizing.messages() >= 88);
}

TEST_CASE("batch_sizing: unmeasured results change nothing, immeasurably quick ones do") {
  batch_sizing sizing;
  sizing.observe(0, 1s);
  sizing.observe(10, 0ns);
  CHECK(sizing.messages() == 1);
  sizing.observe(10, 1ns);
  CHECK(sizing.messages() > 10'000);
}
