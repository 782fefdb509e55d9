#include <doctest/doctest.h>
#include <functional>

#include "actors/controller/raft/raft_disk.hpp"
#include "support/faulty_directory.hpp"

namespace raft_disk_test {

using namespace cafmq;
using test::faulty_directory;

namespace {

std::vector<raft_record> commands(std::uint64_t term, int count, std::size_t bytes = 10) {
  return std::vector<raft_record>(static_cast<std::size_t>(count),
                                  {term, raft_record::kind::command, std::string(bytes, 'x')});
}

/// Everything that can be asked of a disk, once. The large records fill the journal.
const std::vector<std::function<caf::expected<void>(raft_disk&)>> life{
  [](auto& disk) {
    return disk.append({{1, raft_record::kind::members, "three"}});
  },
  [](auto& disk) { return disk.save_vote(2, 0); },
  [](auto& disk) { return disk.save_vote(2, 3); },
  [](auto& disk) { return disk.append(commands(2, 3)); },
  [](auto& disk) { return disk.cut(3); },
  [](auto& disk) { return disk.append(commands(3, 2, 100'000)); },
  [](auto& disk) { return disk.append(commands(3, 5)); },
  [](auto& disk) {
    return disk.save_image({7, 3, 3, 1, "table"}, 5);
  },
  [](auto& disk) { return disk.append(commands(4, 1)); },
  [](auto& disk) { return disk.save_silence(9); },
  [](auto& disk) {
    return disk.save_image({90, 8, 3, 1, "of the leader"}, std::nullopt);
  },
  [](auto& disk) { return disk.append(commands(9, 1)); },
};

raft_memory read_again(faulty_directory& directory) {
  raft_disk disk{directory};
  const auto opened = disk.open();
  REQUIRE_MESSAGE(opened, sentence(opened.error()));
  return disk.memory();
}

/// The memory after each step of `life`, the first one before all.
std::vector<raft_memory> memories() {
  faulty_directory directory;
  raft_disk disk{directory};
  REQUIRE(disk.open());
  std::vector result{disk.memory()};
  for (const auto& step : life) {
    REQUIRE(step(disk));
    result.push_back(disk.memory());
  }
  return result;
}

} // namespace

TEST_CASE("raft_disk: records are cut, and give way to an image") {
  const auto after = memories();
  CHECK(after[0] == raft_memory{});
  CHECK(after[3].vote == 3);
  CHECK(after[4].end_index() == 5);
  CHECK(after[5].end_index() == 3);
  CHECK(after[8].first_index == 5);
  CHECK(after[8].end_index() == 10);
  CHECK(after[8].term_of(7) == 3);
  CHECK(after[8].term_of(4) == 0);
  CHECK(after[10].silent_until == 9);
  CHECK(after[11].records.empty());
  CHECK(after[11].first_index == 91);
  CHECK(after[11].term_of(90) == 8);
  CHECK(after[12].term_of(91) == 9);
}

TEST_CASE("raft_disk: after a power cut at any byte of any write it has all that it confirmed") {
  const auto after = memories();
  for (std::int64_t room = 0; room < 220'000; room += room < 1'500 ? 1 : 9'973) {
    faulty_directory directory;
    raft_disk disk{directory};
    REQUIRE(disk.open());
    directory.now.bytes_left = room;
    std::size_t done = 0;
    while (done < life.size() && life[done](disk))
      ++done;
    if (done < life.size()) CHECK_FALSE(disk.append(commands(9, 1))); // it is dead
    directory.now.bytes_left = -1;
    directory.lose_unsynced([] { return true; }); // all of the torn write
    CAPTURE(room);
    CAPTURE(done);
    const auto found = read_again(directory);
    CHECK((found == after[done] || (done < life.size() && found == after[done + 1])));
  }
}

TEST_CASE("raft_disk: what a sync refused is not confirmed, and nothing more is written") {
  faulty_directory directory;
  raft_disk disk{directory};
  REQUIRE(disk.open());
  REQUIRE(disk.save_vote(2, 1));
  directory.now.syncs_fail = true;
  CHECK_FALSE(disk.save_vote(3, 2));
  directory.now.syncs_fail = false;
  CHECK_FALSE(disk.save_vote(3, 2));
  directory.lose_unsynced();
  CHECK(read_again(directory).term == 2);
}

TEST_CASE("raft_disk: nothing of a torn change comes back behind later ones") {
  faulty_directory directory;
  {
    raft_disk disk{directory};
    REQUIRE(disk.open());
    REQUIRE(disk.append({{1, raft_record::kind::members, "three"}}));
    directory.now.bytes_left = 300;
    REQUIRE_FALSE(disk.append(commands(2, 20)));
    directory.now.bytes_left = -1;
  }
  raft_disk disk{directory};
  REQUIRE(disk.open());
  REQUIRE(disk.append(commands(3, 1)));
  CHECK(read_again(directory).records.size() == 2);
}

TEST_CASE("raft_disk: damage before the last change is told, and never taken for an end") {
  faulty_directory directory;
  {
    raft_disk disk{directory};
    REQUIRE(disk.open());
    for (int i = 0; i < 3; ++i)
      REQUIRE(disk.append(commands(1, 1)));
  }
  // head and empty memory, then three changes of the same size
  const std::int64_t whole = 16 + 7 * 8, one = 16 + 8 + 8 + 3 * 8 + 10;
  for (std::int64_t at = 0; at < whole + 3 * one; ++at) {
    directory.flip_bit("journal", at, 3);
    raft_disk disk{directory};
    const auto text = *directory.read_small("journal");
    const auto opened = disk.open();
    CHECK(static_cast<bool>(opened) == (at >= whole + 2 * one));
    if (!opened) CHECK(code_of(opened.error()) == errc::store_corrupt);
    REQUIRE(directory.write_small("journal", *text));
    directory.flip_bit("journal", at, 3);
  }
}

TEST_CASE("raft_disk: a journal that cuts before its first record is corrupt") {
  const auto journal_after = [](const auto& change) {
    faulty_directory directory;
    raft_disk disk{directory};
    REQUIRE(disk.open());
    change(disk);
    return directory.read_small("journal").value().value();
  };
  const auto compacted = journal_after([](raft_disk& disk) {
    REQUIRE(disk.save_image({90, 8, 3, 1, "table"}, std::nullopt));
  });
  const auto cut = journal_after([](raft_disk& disk) { REQUIRE(disk.cut(1)); });
  const auto second_block = [](const std::string& journal) {
    constexpr std::size_t head_bytes = 16; // it ends with the size, which is below 256 here
    return head_bytes + static_cast<std::uint8_t>(journal.at(head_bytes - 1));
  };
  faulty_directory directory;
  REQUIRE(directory.write_small("journal", compacted.substr(0, second_block(compacted))
                                             + cut.substr(second_block(cut))));
  const auto opened = raft_disk{directory}.open();
  REQUIRE_FALSE(opened);
  CHECK(code_of(opened.error()) == errc::store_corrupt);
}

} // namespace raft_disk_test
