#include <doctest/doctest.h>

#include "actors/broker/store/log/log_progress.hpp"
#include "actors/broker/store/log/log_writer.hpp"
#include "messages/codec/record.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/failed_assertion.hpp"

using namespace cafmq;

TEST_CASE("log_writer: what gathers is written at once, and a blank closes a full segment") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  log_writer writer{log};
  writer.start_at({0});
  const std::vector<std::uint8_t> record(60, 7);
  REQUIRE(writer.make_room(60));
  writer.append(record)[0] = 9; // stamped in place
  CHECK(writer.end().value == 60);
  CHECK(writer.written().value == 0);
  REQUIRE(writer.make_room(32)); // with eight for a blank
  CHECK(writer.written().value == 0);
  REQUIRE(writer.make_room(33));
  CHECK(writer.end().value == 100);
  CHECK(log.segment_count() == 2);
  CHECK(log.read({0}).bytes[0] == 9);
  const auto blank = check_record(log.read({60}).bytes);
  CHECK(blank.kind == record_kind::blank);
  CHECK(blank.size == 40);
  writer.append(record);
  writer.drop_last(60);
  REQUIRE(writer.write_out());
  CHECK(writer.written().value == 100);
  CHECK(log.read({100}).bytes[0] == 0);
}

TEST_CASE("log_waiters: each waits for its position, and hears in order") {
  log_waiters<int> waiters;
  waiters.add({20}, 1);
  waiters.add({10}, 2);
  waiters.add({30}, 3);
  std::vector<int> told;
  const auto tell = [&](int ticket) { told.push_back(ticket); };
  waiters.settle({19}, tell);
  CHECK(told == std::vector{2});
  waiters.settle({30}, tell);
  CHECK(told == std::vector{2, 1, 3});
  waiters.add({40}, 4);
  waiters.refuse(tell);
  CHECK(told.back() == 4);
  CHECK(waiters.empty());
}

TEST_CASE("log_writer: an append without room fails an assertion") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  log_writer writer{log};
  REQUIRE(writer.make_room(60));
  const std::vector<std::uint8_t> record(60, 7);
  writer.append(record);
  CHECK(test::fails_assertion("log_.capacity() - end_", [&] { writer.append(record); }));
}

TEST_CASE("log_writer: a segment without room for a blank is closed without one") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  log_writer writer{log};
  REQUIRE(writer.make_room(0));
  writer.append(std::vector<std::uint8_t>(97, 7)); // damaged bytes of another replica
  REQUIRE(writer.make_room(60));
  CHECK(writer.end().value == 100);
  CHECK(log.read({96}).bytes[0] == 7);
}

TEST_CASE("log_writer: an end beyond the files, after a failed truncation, is an error") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  log_writer writer{log};
  REQUIRE(writer.make_room(0));
  writer.start_at({250});
  CHECK_FALSE(writer.make_room(10));
  CHECK_FALSE(log.write({250}, std::vector<std::uint8_t>(10, 7)));
  CHECK(log.segment_count() == 1);
}
