#include <algorithm>
#include <atomic>
#include <doctest/doctest.h>
#include <fstream>
#include <thread>

#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/child_process.hpp"

namespace file_directory_test {

using namespace cafmq;

namespace {

/// What every place for a store does alike.
void check_place(store_directory& place) {
  auto file = place.create("deep/er/file", 100);
  REQUIRE(file);
  const std::vector<std::uint8_t> bytes{1, 2, 3};
  REQUIRE((*file)->write(50, bytes));
  REQUIRE((*file)->map());
  CHECK((*file)->view()[51] == 2);
  REQUIRE((*file)->zero_from(51));
  CHECK((*file)->view()[50] == 1);
  CHECK((*file)->view()[51] == 0);
  REQUIRE(place.create("deep/other/file", 1, naming::by_next_sync));
  CHECK(place.sync({"deep/other/file", "deep/removed/file"}));
  CHECK(place.sync(std::vector<std::string>(100, "deep/other/file")));
  CHECK(*place.folders("deep") == std::vector<std::string>{"er", "other"});
  auto files = place.files("deep/er");
  REQUIRE(files->size() == 1);
  CHECK(files->front().size == 100);
  CHECK(place.files("nowhere")->empty());
  CHECK_FALSE(place.open("deep/none"));
  CHECK_FALSE(place.read_small("abort")->has_value());
  REQUIRE(place.write_small("abort", "text"));
  CHECK(*place.read_small("abort") == "text");
  REQUIRE(place.write_small("abort", "x"));
  CHECK(*place.read_small("abort") == "x");
  REQUIRE(place.remove("deep"));
  CHECK(place.folders("deep")->empty());
}

} // namespace

TEST_CASE("file_directory: released pages leave the process, and can be read again") {
  test::temporary_directory directory;
  file_directory on_disk{directory / "store"};
  const std::vector<std::uint8_t> bytes(std::size_t{16} << 20, 7);
  const auto file = *on_disk.create("file", std::ssize(bytes));
  REQUIRE((file->write(0, bytes) && file->map()));
  const auto mapped_kilobytes = [] {
    std::ifstream status{"/proc/self/smaps"};
    std::string word;
    while (status >> word && !word.ends_with("/store/file")) {
    }
    while (status >> word && word != "Rss:") {
    }
    return status >> word ? std::stoi(word) : -1;
  };
  CHECK(std::ranges::equal(file->view(), bytes));
  CHECK(mapped_kilobytes() == 16 * 1024);
  file->release(file->view().subspan(100));
  CHECK(mapped_kilobytes() == 0);
  CHECK(std::ranges::equal(file->view(), bytes));
}

TEST_CASE("file_directory, memory_directory: files, folders and small files alike") {
  test::temporary_directory directory;
  file_directory on_disk{directory / "not/yet/there"};
  check_place(on_disk);
  memory_directory in_memory;
  check_place(in_memory);
}

TEST_CASE("memory_directory: what is written counts as use of a disk, what is removed no more") {
  memory_directory place{1'000};
  CHECK(place.used_percent() == 0);
  auto file = place.create("log/0", 2'000);
  CHECK(place.used_percent() == 0);
  REQUIRE((*file)->write(0, std::vector<std::uint8_t>(500)));
  CHECK(place.used_percent() == 50);
  REQUIRE((*file)->write(500, std::vector<std::uint8_t>(401)));
  CHECK(place.used_percent() == 91);
  REQUIRE(place.remove("log"));
  CHECK(place.used_percent() == 0);
}

TEST_CASE("file_directory: a place that cannot be made is refused with its name") {
  file_directory place{"/proc/no/such/place"};
  auto locked = place.lock();
  REQUIRE_FALSE(locked);
  CHECK(code_of(locked.error()) == errc::io_error);
  CHECK(sentence(locked.error()).find("/proc/no") != std::string::npos);
}

TEST_CASE("file_directory: zeros that are written ahead never replace what a writer has written") {
  const test::temporary_directory scratch;
  file_directory place{scratch.path()};
  constexpr std::int64_t size = 8 << 20;
  const auto file = *place.create("commitlog/0", size);
  file->write_ahead(0, 1 << 20);
  CHECK(file->written_end() >= 1 << 20);
  std::atomic<std::int64_t> end{0};
  std::jthread flusher{[&] {
    for (std::int64_t from = 0; from < size; from = end)
      file->write_ahead(from, std::min(from + (1 << 18), size));
  }};
  const std::vector<std::uint8_t> record(512, 7);
  for (; end < size; end += std::ssize(record))
    CHECK(file->write(end, record));
  flusher.join();
  REQUIRE(file->map());
  CHECK(std::ranges::count(file->view(), 7) == size);
}

} // namespace file_directory_test
