#include <doctest/doctest.h>

#include "actors/broker/store/indexes/consume_queue.hpp"
#include "runtime/storage/memory_directory.hpp"

namespace consume_queue_expiry_test {

using namespace cafmq;

namespace {

constexpr std::int64_t file_bytes = 5 * queue_unit_bytes;

queue_unit unit_at(std::int64_t n) { return {{n * 100}, 100, n}; }

} // namespace

TEST_CASE("L9: expired units count no more; the maximum stays even when all have expired") {
  memory_directory directory;
  consume_queue queue{directory, "q", file_bytes};
  for (std::int64_t n = 0; n < 12; ++n)
    queue.append({n}, unit_at(n));
  REQUIRE(queue.write_out());
  REQUIRE(queue.expire({650}));
  CHECK(queue.min().value == 7);
  REQUIRE(queue.remove_expired_files());
  CHECK(directory.files("q")->size() == 2);
  REQUIRE(queue.expire({100'000}));
  CHECK(queue.min().value == 12);
  CHECK(queue.max().value == 12);
  queue.append({12}, unit_at(2000));
  CHECK(queue.max().value == 13);
}

TEST_CASE("consume_queue: units may expire before they were written") {
  for (std::int64_t first_kept = 8; first_kept <= 20; ++first_kept) {
    CAPTURE(first_kept);
    memory_directory directory;
    consume_queue queue{directory, "q", file_bytes};
    for (std::int64_t n = 7; n < 20; ++n)
      queue.append({n}, unit_at(n));
    REQUIRE(queue.expire(unit_at(first_kept).position));
    queue.append({20}, unit_at(20));
    REQUIRE(queue.write_out());
    consume_queue reopened{directory, "q", file_bytes};
    REQUIRE(reopened.load());
    CHECK(reopened.max().value == 21);
    CHECK(reopened.read({first_kept}, 1)->front() == unit_at(first_kept));
  }
}

TEST_CASE(
  "consume_queue: an expiry that was prepared, also for another position, has the same end") {
  for (const std::int64_t prepared : {0, 350, 650, 100'000}) {
    memory_directory directory;
    consume_queue queue{directory, "q", file_bytes};
    for (std::int64_t n = 0; n < 12; ++n)
      queue.append({n}, unit_at(n));
    REQUIRE(queue.write_out());
    queue.prepare_expiry({prepared});
    REQUIRE(queue.expire({650}));
    CHECK(queue.min().value == 7);
    CHECK(queue.min_position() == unit_at(7).position);
  }
}

} // namespace consume_queue_expiry_test
