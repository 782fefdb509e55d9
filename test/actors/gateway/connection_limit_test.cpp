#include <doctest/doctest.h>

#include "actors/gateway/connection_limit.hpp"

namespace connection_limit_test {

using cafmq::gateway::connection_limit;

TEST_CASE("connection_limit: a host with many unauthenticated connections displaces only its own") {
  connection_limit limit{4};
  CHECK_FALSE(limit.add(1, "quiet"));
  CHECK_FALSE(limit.add(2, "busy"));
  limit.mark_authenticated(2);
  CHECK_FALSE(limit.add(3, "busy"));
  CHECK_FALSE(limit.add(4, "busy"));
  for (connection_limit::connection_id id = 5; id < 20; ++id) {
    CHECK(limit.add(id, "busy") == id - 2);
    limit.remove(id - 2); // it has closed, which frees no second place
  }
  CHECK(limit.add(20, "new") == 18U);
}

TEST_CASE("connection_limit: a new connection is refused while all others are authenticated") {
  connection_limit limit{1};
  CHECK_FALSE(limit.add(1, "a"));
  limit.mark_authenticated(1);
  CHECK(limit.add(2, "b") == 2U);
  limit.remove(1);
  CHECK_FALSE(limit.add(3, "b"));
}

TEST_CASE("connection_limit: one user can use all places, but cannot keep others out") {
  connection_limit limit{16};
  connection_limit::connection_id id = 0;
  const auto connect = [&](const char* user) {
    const auto displaced = limit.add(++id, "host");
    limit.mark_authenticated(id, user);
    return displaced.value_or(0);
  };
  while (id < 16)
    CHECK(connect("greedy") == 0);
  CHECK(connect("other") == 13);
  while (id < 100) {
    const auto displaced = connect("greedy");
    CHECK(displaced > 12);
    CHECK(displaced != 17);
  }
  for (connection_limit::connection_id closed = 1; closed <= 12; ++closed)
    limit.remove(closed);
  connect("greedy"); // it is within its share again
  while (id < 200)
    CHECK(limit.add(++id, "host").value_or(0) != 101);
}

} // namespace connection_limit_test
