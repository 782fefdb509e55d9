#include <doctest/doctest.h>

#include "runtime/net/link_backpressure.hpp"

namespace cafmq::link_backpressure {

TEST_CASE("link_backpressure: full links pause only bulk senders that await responses") {
  const auto full = [] { return link_bytes_max + 1; };
  CHECK(should_pause(bulk_read_bytes, open_bytes_min + 1, full));
  CHECK_FALSE(should_pause(bulk_read_bytes, open_bytes_min + 1, [] { return link_bytes_max; }));
  CHECK_FALSE(should_pause(bulk_read_bytes, open_bytes_min, full));
  CHECK_FALSE(should_pause(300, 10 * open_bytes_min, full)); // a consumer's long polls
}

} // namespace cafmq::link_backpressure
