#include <doctest/doctest.h>

#include "actors/broker/store/indexes/index_checksums.hpp"
#include "actors/broker/store/indexes/key_index_format.hpp"
#include "runtime/storage/memory_directory.hpp"

namespace index_checksums_test {

using namespace cafmq;

/// A saved index of several blocks. Key n has the hash n, and is at position 10 n.
struct saved_index {
  static constexpr key_index_config config{.slots = 2'048, .entries = 5'000};
  memory_directory directory;
  std::unique_ptr<key_index> index;

  saved_index() {
    open();
    for (std::int32_t from = 1; from < 3'000; from += 300) {
      put(from, from + 300);
      save();
    }
    open();
  }
  void open() {
    index = std::make_unique<key_index>(directory, "index", config);
    REQUIRE(index->load());
  }
  void put(std::int32_t from, std::int32_t to) const {
    for (auto n = from; n < to; ++n) {
      const index_key key{n, {n * 10LL}, 1'000};
      REQUIRE(index->put({&key, 1}, 5'000));
    }
  }
  void save() const {
    REQUIRE(index->write_out());
    index->take_written_files();
    index->save_checksums();
  }
  void zero(std::int64_t at, std::size_t bytes) {
    const auto file = directory.open("index/" + directory.files("index")->front().name);
    REQUIRE((*file)->write(at, std::vector<std::uint8_t>(bytes)));
  }
  /// False: the result is unknown.
  bool finds(std::int32_t n) const {
    const auto found = index->find(n, 0, INT64_MAX, 64);
    REQUIRE((found ? *found == std::vector{log_position{n * 10LL}}
                   : code_of(found.error()) == errc::store_corrupt));
    return static_cast<bool>(found);
  }
};

TEST_CASE_FIXTURE(saved_index, "index_checksums: a lost link fails only the searches near it") {
  zero(index_format::entry_at(config, 2'049) + index_format::older_in_entry, 4);
  CHECK_FALSE(finds(1));
  CHECK(finds(700));
}

TEST_CASE_FIXTURE(saved_index, "index_checksums: lost slots are rebuilt before a key is added") {
  zero(index_format::slot_at(0), 512);
  CHECK_FALSE(finds(1));
  CHECK(finds(1'500));
  put(4'097, 4'098);
  CHECK(finds(1));
}

TEST_CASE_FIXTURE(saved_index, "index_checksums: a truncation neither hides nor invents damage") {
  bool is_intact = true;
  SUBCASE("intact") {}
  SUBCASE("corrupt") {
    zero(index_format::entry_at(config, 700), 4);
    is_intact = false;
  }
  REQUIRE(index->truncate({7'500}));
  put(4'000, 4'100);
  CHECK(finds(700) == is_intact);
  save();
  open();
  CHECK(finds(700) == is_intact);
}

TEST_CASE_FIXTURE(saved_index, "index_checksums: an earlier release may add keys without them") {
  put(3'001, 3'010);
  REQUIRE(index->write_out());
  open();
  CHECK(finds(3'005));
  CHECK(directory.files("indexChecksums")->empty());
}

TEST_CASE("index_checksums: a corrupt file is ignored") {
  const std::vector<std::uint8_t> header(40, 1);
  const index_checksums sums{{7, 0, 9}, true};
  const auto text = encode_index_checksums(sums, header);
  CHECK(decode_index_checksums(text, header).value_or(index_checksums{}).blocks == sums.blocks);
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto changed = text;
    ++changed[at];
    CHECK_FALSE(decode_index_checksums(changed, header));
    CHECK_FALSE(decode_index_checksums(text.substr(0, at), header));
  }
}

} // namespace index_checksums_test
