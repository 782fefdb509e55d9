#include <doctest/doctest.h>

#include "actors/gateway/receipt_handle.hpp"
#include "messages/short_epoch.hpp"

namespace receipt_handle_test {

using namespace cafmq;
using namespace cafmq::gateway;

TEST_CASE("receipt_handle: its epoch is the newest possible one, and never a later one") {
  constexpr std::int64_t wrap = std::int64_t{1} << short_epoch_bits;
  CHECK(full_epoch(short_epoch(7), 7) == 7);
  CHECK(full_epoch(short_epoch(5), 7) == 5);
  CHECK(full_epoch(short_epoch(wrap - 1), wrap + 1) == wrap - 1);
  CHECK(full_epoch(short_epoch(0), 0) == 0);
  CHECK(full_epoch(9, 7) == 9);
  CHECK_FALSE(full_epoch(short_epoch(8), 7));
  CHECK_FALSE(full_epoch(short_epoch(0), 7));
}

TEST_CASE("receipt_handle: its text alone names the broker and the delivery") {
  const pop_receipt given{{{"orders"}, {3}}, {0, short_epoch(77)}, 5'000, {42}, 2};
  const auto handle = handle_of(given, std::chrono::seconds{30}, "broker-a", 4'000);
  const auto decoded = decode_handle(encode_handle(handle));
  REQUIRE(decoded);
  CHECK(*decoded == handle);
  CHECK(decoded->broker == "broker-a");
  CHECK(receipt_of({"orders"}, *decoded) == given);
  for (const auto* wrong : {"", "1 2 3", "1 2 x 4", "1 2 3 4 0 broker-a x 7"})
    CHECK_FALSE_MESSAGE(decode_handle(wrong), wrong);
}

} // namespace receipt_handle_test
