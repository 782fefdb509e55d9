#include <doctest/doctest.h>
#include <vector>

#include "actors/broker/store/recovery/trailing_zeros.hpp"

namespace trailing_zeros_test {

TEST_CASE("trailing zeros: the last written byte is found at every position") {
  for (const std::size_t size : {0U, 1U, 512U, 1'100U}) {
    std::vector<std::uint8_t> bytes(size);
    CHECK(cafmq::without_trailing_zeros(bytes).empty());
    for (std::size_t last = 0; last < size; ++last) {
      bytes[last] = 1;
      CHECK(cafmq::without_trailing_zeros(bytes).size() == last + 1);
      bytes[last] = 0;
    }
  }
}

} // namespace trailing_zeros_test
