#include <doctest/doctest.h>

#include "actors/broker/store/recovery/redispatch.hpp"
#include "runtime/storage/memory_directory.hpp"

namespace redispatch_test {

using namespace cafmq;
using outcome = redispatch::outcome;

namespace {

struct redispatch_stage {
  memory_directory directory;
  store_contents contents{directory, {}};

  outcome enter(redispatch& target, std::int64_t offset, std::int64_t position) {
    record_view record;
    record.topic = "orders";
    record.offset = {offset};
    record.position = {position};
    record.size = 100;
    auto entered = target.enter(record);
    REQUIRE(entered);
    return *entered;
  }
  std::int64_t max() { return contents.queues.find("orders", {0})->units.max().value; }
};

} // namespace

TEST_CASE_FIXTURE(redispatch_stage,
                  "redispatch: what is there already is entered again without effect") {
  redispatch target{contents, redispatch::gap::loses_units, 1000};
  for (int round = 0; round < 2; ++round)
    for (std::int64_t n = 0; n < 5; ++n)
      CHECK(enter(target, n, n * 100) == outcome::entered);
  CHECK(max() == 5);
}

TEST_CASE_FIXTURE(redispatch_stage, "redispatch: an offset behind a gap says what the gap means") {
  redispatch partial{contents, redispatch::gap::loses_units, 1000};
  CHECK(enter(partial, 3, 300) == outcome::units_are_missing);
  redispatch whole{contents, redispatch::gap::is_damage, 1000};
  CHECK(enter(whole, 3, 300) == outcome::entered); // the oldest that is kept
  CHECK(enter(whole, 9, 400) == outcome::is_not_believable);
  CHECK(enter(whole, -1, 400) == outcome::is_not_believable);
  CHECK(enter(whole, 4, 400) == outcome::entered);
  CHECK(max() == 5);
}

TEST_CASE_FIXTURE(redispatch_stage,
                  "redispatch: a queue begins again with its first offset when it is told to") {
  redispatch target{contents, redispatch::gap::is_damage, 1000};
  for (std::int64_t n = 0; n < 5; ++n)
    CHECK(enter(target, n, n * 100) == outcome::entered);
  CHECK(enter(target, 0, 500) == outcome::is_not_believable); // or a damaged field
  CHECK(max() == 5);
  record_view record;
  record.topic = "orders";
  record.position = {500};
  record.size = 100;
  REQUIRE(target.begin_again(record));
  CHECK(max() == 1);
}

} // namespace redispatch_test
