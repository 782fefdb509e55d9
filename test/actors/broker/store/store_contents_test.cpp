#include <doctest/doctest.h>
#include <future>
#include <string>

#include "actors/broker/store/store_contents.hpp"
#include "support/faulty_directory.hpp"

namespace cafmq::store_contents_test {

TEST_CASE("queue_table: readers do not wait while the disk removes a topic's files") {
  test::faulty_directory disk;
  queue_table table{disk, 100 * queue_unit_bytes};
  for (const auto* topic : {"bills", "orders", "wages"})
    for (const std::int32_t id : {0, 1})
      table.find_or_add(topic, {id});
  int removals = 0;
  disk.now.on_remove = [&](const std::string&) {
    ++removals;
    std::async(std::launch::async, [&] { return table.all(); }).wait(); // it needs the lock
  };
  REQUIRE(table.remove_topic("orders", {0}, {}));
  CHECK(removals == 3);
  CHECK_FALSE(table.has("orders"));
  CHECK(table.all().size() == 4);
  REQUIRE(table.clear());
  CHECK(table.all().empty());
}

} // namespace cafmq::store_contents_test
