#include <doctest/doctest.h>

#include "actors/broker/store/log/segmented_log.hpp"
#include "actors/broker/store/recovery/store_checkpoint.hpp"
#include "actors/broker/store/store_contents.hpp"
#include "actors/broker/store/store_view.hpp"
#include "runtime/storage/memory_directory.hpp"

using namespace cafmq;

TEST_CASE("segmented_log: a missing or odd file is refused, an unsized last one is made again") {
  memory_directory directory;
  REQUIRE(directory.create("log/" + segment_name(0), 100));
  REQUIRE(directory.create("log/" + segment_name(200), 100));
  segmented_log gap{directory, "log", 100};
  CHECK(code_of(gap.load().error()) == errc::store_corrupt);
  REQUIRE(directory.remove("log/" + segment_name(200)));
  REQUIRE(directory.create("log/" + segment_name(100), 0));
  segmented_log log{directory, "log", 100};
  REQUIRE(log.load());
  CHECK(log.capacity().value == 100);
  segmented_log other{directory, "log", 50};
  auto refused = other.load();
  REQUIRE_FALSE(refused);
  CHECK(sentence(refused.error()).find("mappedFileSizeCommitLog") != std::string::npos);
}

TEST_CASE("segmented_log: a reader keeps the file that retention removes under it") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  for (int i = 0; i < 3; ++i)
    REQUIRE(log.add_segment());
  std::vector<std::uint8_t> bytes(4, 7);
  REQUIRE(log.write({10}, bytes));
  auto reading = log.read({10});
  REQUIRE(log.remove_oldest(2));
  CHECK(reading.bytes[3] == 7);
  CHECK(log.read({10}).bytes.empty());
  CHECK(log.begin().value == 200);
}

TEST_CASE("segmented_log: the files that hold a range, none when the range is empty") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  for (int i = 0; i < 3; ++i)
    REQUIRE(log.add_segment());
  CHECK(log.files_between({50}, {50}).empty());
  CHECK(log.files_between({50}, {100}).size() == 1);
  CHECK(log.files_between({50}, {101}).size() == 2);
  CHECK(log.flusher_files_between({50}, {50}).empty());
  CHECK(log.flusher_files_between({0}, {300}).size() == 3);
}

TEST_CASE(
  "segmented_log: what is synced holds no descriptor for the flusher, but the newest file") {
  memory_directory directory;
  segmented_log log{directory, "log", 100};
  for (int i = 0; i < 3; ++i)
    REQUIRE(log.add_segment());
  log.release_flusher_files({199});
  CHECK(log.flusher_files_between({0}, {300}).size() == 2);
  log.release_flusher_files({300});
  CHECK(log.flusher_files_between({0}, {300}).size() == 1);
  CHECK(log.files_between({0}, {300}).size() == 3);
}

TEST_CASE("store_checkpoint: keeps its three times, and is safe three seconds before the least") {
  memory_directory directory;
  CHECK(load_checkpoint(directory)->log_time == 0);
  auto file = write_checkpoint(directory, nullptr, {50'000, 40'000, 30'000});
  REQUIRE(file);
  auto loaded = load_checkpoint(directory);
  REQUIRE(loaded);
  CHECK(loaded->safe_time(true) == 27'000);
  CHECK(loaded->safe_time(false) == 37'000);
  CHECK(store_checkpoint{1, 1, 1}.safe_time(true) == 0);
}

TEST_CASE("segmented_log: a synced segment is synced again after a truncation into it") {
  for (const std::int64_t end : {0, 40, 100, 140, 200}) {
    CAPTURE(end);
    memory_directory directory;
    segmented_log log{directory, "log", 100};
    for (int i = 0; i < 3; ++i)
      REQUIRE(log.add_segment({0}));
    log.release_flusher_files({250});
    REQUIRE(log.flusher_files_between({0}, {200}).empty());
    REQUIRE(log.truncate({end}));
    if (log.capacity().value == end) REQUIRE(log.add_segment({0}));
    CHECK(log.flusher_files_between({end}, {end + 1}).size() == 1);
  }
}

TEST_CASE(
  "segmented_log: zeros are written ahead of small syncs, but not of those between large ones") {
  constexpr std::int64_t segment_bytes = 16 << 20;
  memory_directory directory;
  REQUIRE(directory.create("log/" + segment_name(0), segment_bytes));
  segmented_log log{directory, "log", segment_bytes};
  REQUIRE(log.load());
  log_position end;
  const auto zeros_for = [&](int syncs, std::int64_t even_bytes, std::int64_t odd_bytes) {
    std::int64_t zeros = 0;
    for (int i = 0; i < syncs; ++i) {
      const auto bytes = i % 2 == 0 ? even_bytes : odd_bytes;
      end = end + bytes;
      const auto range = log.take_range_ahead(end, bytes);
      CHECK((!range.file || range.from >= end.value));
      zeros += range.to - range.from;
    }
    return zeros;
  };
  CHECK(zeros_for(100, 20'000, 20'000) >= 2'000'000);
  zeros_for(12, 300'000, 1'000);
  CHECK(zeros_for(40, 300'000, 1'000) == 0);
  CHECK(zeros_for(100, 1'000, 1'000) == 1 << 20);
}
