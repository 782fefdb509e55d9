#include <doctest/doctest.h>

#include "actors/broker/registration/route_poll.hpp"

namespace cafmq::route_poll_test {

TEST_CASE("route_poll: beyond the limit, each response allows one more request") {
  std::vector<topic_name> topics(route_poll::open_max, topic_name{"early"});
  topics.push_back({"last"});
  route_poll poll{topics};
  for (std::size_t i = 0; i < route_poll::open_max; ++i)
    REQUIRE(poll.next() == topics.front());
  CHECK_FALSE(poll.next());
  CHECK(poll.has_backlog());
  poll.finish();
  CHECK(poll.next() == topics.back());
  CHECK_FALSE(poll.has_backlog());
}

} // namespace cafmq::route_poll_test
