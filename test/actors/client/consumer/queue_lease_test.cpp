#include <doctest/doctest.h>

#include "actors/client/consumer/queue_lease.hpp"

namespace queue_lease_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const queue_lease::time_point first_lock{1h};

} // namespace

TEST_CASE("O3 queue_lease: a lock that is not renewed is believed in for 30 s, not longer") {
  queue_lease lease{30s};
  CHECK_FALSE(lease.held(first_lock));
  lease.granted(first_lock);
  CHECK(lease.held(first_lock + 29s));
  CHECK_FALSE(lease.held(first_lock + 30s));
  lease.granted(first_lock + 20s);
  CHECK(lease.held(first_lock + 49s));
  CHECK(lease.ends() == first_lock + 50s);
}

TEST_CASE("queue_lease: a refusal ends it at once") {
  queue_lease lease{30s};
  lease.granted(first_lock);
  lease.refused();
  CHECK_FALSE(lease.held(first_lock));
}

TEST_CASE("queue_lease: whether somebody else can have had the queue meanwhile") {
  queue_lease lease{30s};
  CHECK_FALSE(lease.granted(first_lock)); // nothing held before
  CHECK(lease.granted(first_lock + 45s)); // late, but the broker keeps locks for 60 s
  CHECK_FALSE(lease.granted(first_lock + 106s));
  lease.refused();
  CHECK_FALSE(lease.granted(first_lock + 107s));
}

} // namespace queue_lease_test
