#include <algorithm>
#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <vector>

#include "actors/broker/store/message_store.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/store_inspection.hpp"
#include "runtime/storage/store_mending.hpp"
#include "support/child_process.hpp"
#include "support/golden_store.hpp"
#include "support/store_stage.hpp"

namespace store_mending_test {

using namespace cafmq;

namespace {

/// A store of 100 messages in one queue, whose broker stopped in order.
struct repair_stage {
  test::temporary_directory place;
  std::string root = place.path() + "/store";
  std::vector<send_receipt> receipts;

  repair_stage() {
    const auto opened = open();
    const auto& store = opened.store;
    for (int i = 0; i < 100; ++i) {
      auto receipt =
        store->append(test::batch_of("orders", 0, {body_of(i)}), 1'700'000'000'000 + i);
      REQUIRE(receipt);
      receipts.push_back(*receipt);
      REQUIRE(store->commit());
      store->publish(1'700'000'000'000);
    }
    REQUIRE(store->close());
  }
  static std::string body_of(int i) { return "body " + std::to_string(1000 + i); }

  struct opened_store {
    std::unique_ptr<file_directory> directory; // holds the lock
    std::unique_ptr<message_store> store;
  };
  opened_store open() const {
    opened_store result{std::make_unique<file_directory>(root), nullptr};
    store_config config;
    config.mapped_file_size_commit_log = 4096;
    config.mapped_file_size_consume_queue = 20 * 30;
    config.max_hash_slot_num = 50;
    config.max_index_num = 40;
    auto opened =
      message_store::open(*result.directory, config, {0x7F000001, 10911}, "1", 1'700'000'001'000);
    if (!opened) FAIL(sentence(opened.error()));
    result.store = std::move(*opened);
    return result;
  }

  /// Overwrites bytes of message `i`.
  void damage(int i, std::int64_t at, std::size_t count, char with) const {
    const auto position = receipts[static_cast<std::size_t>(i)].first_position.value + at;
    std::fstream file{root + "/commitlog/" + segment_name(position / 4096 * 4096),
                      std::ios::binary | std::ios::in | std::ios::out};
    file.seekp(position % 4096);
    file << std::string(count, with);
    REQUIRE(file.good());
  }
  std::int64_t faults() const {
    auto summary = verify_store(root, {[](const finding& found) { MESSAGE(found.text); }, {}});
    REQUIRE(summary);
    return summary->faults;
  }
  mending_summary repair(mending_mode mode = mending_mode::write) {
    auto repaired = mend_store(root, mode, [](const std::string& text) { MESSAGE(text); });
    if (!repaired) FAIL(sentence(repaired.error()));
    return *repaired;
  }
  void check_shows_all_but(const std::vector<int>& lost) {
    std::vector<std::string> expected;
    for (int i = 0; i < 100; ++i)
      if (std::find(lost.begin(), lost.end(), i) == lost.end()) expected.push_back(body_of(i));
    const auto opened = open();
    const auto& store = opened.store;
    CHECK(test::bodies_in(*store->view(), "orders", 0) == expected);
    CHECK(store->view()->max({{"orders"}, {0}}).value == 100);
    CHECK(store->damage().all().empty());
    for (int i : lost) {
      local_pull pull;
      pull.topic = {"orders"};
      pull.from = {i};
      const auto pulled = store->view()->read(pull);
      REQUIRE(pulled);
      CHECK(std::find(pulled->damaged.begin(), pulled->damaged.end(), queue_offset{i})
            != pulled->damaged.end());
    }
    REQUIRE(store->close());
  }
};

constexpr std::int64_t in_size = 0, in_body = 90;

} // namespace

TEST_CASE_FIXTURE(repair_stage, "store_mending: a sound log stays as it is") {
  const auto summary = repair();
  CHECK(summary.copies_directory.empty());
  CHECK_FALSE(std::filesystem::exists(root + "/damaged"));
  check_shows_all_but({});
}

TEST_CASE_FIXTURE(repair_stage, "L10: a mended log is sound, holds every message but the damaged, "
                                "and keeps a copy of what it was") {
  damage(10, in_body, 3, 'X');
  damage(20, in_size, 1, 'X');
  damage(30, in_size, 200, '\0'); // and a part of the next
  CHECK(faults() > 0);
  const auto wanted = repair(mending_mode::dry_run);
  CHECK_FALSE(std::filesystem::exists(root + "/damaged"));
  CHECK(faults() > 0);
  const auto done = repair();
  CHECK(done.restored == 1);
  CHECK(done.lost == 3);
  CHECK(wanted.lost_bytes == done.lost_bytes);
  CHECK(std::distance(std::filesystem::directory_iterator{done.copies_directory}, {}) == 4);
  CHECK(faults() == 0);
  CHECK(repair().copies_directory.empty()); // there is nothing left to do
  check_shows_all_but({10, 30, 31});
  std::filesystem::remove_all(root + "/consumequeue"); // to be made again from the log alone
  check_shows_all_but({10, 30, 31});
}

TEST_CASE_FIXTURE(repair_stage, "store_mending: a store under a running broker is refused") {
  const auto opened = open();
  CHECK_FALSE(mend_store(root, mending_mode::write, [](const std::string&) {}));
}

} // namespace store_mending_test
