// A store on a real file system that it, or somebody else, has filled to the last byte.

#include <chrono>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include "actors/broker/store/message_store.hpp"
#include "runtime/storage/file_directory.hpp"
#include "support/skipping.hpp"
#include "support/small_disk.hpp"
#include "support/store_stage.hpp"

namespace full_disk_test {

using namespace cafmq;

namespace {

constexpr wall_time_ms first_send = 1'700'000'000'000;
constexpr const char* no_rights = "skipped: only root can mount a small file system";

struct full_disk_stage {
  test::small_disk disk{"24m"};
  file_directory directory{disk.path() + "/store"};
  store_config config;
  std::unique_ptr<message_store> store;
  int sent = 0;

  full_disk_stage() {
    config.mapped_file_size_commit_log = 1024 * 1024;
    config.mapped_file_size_consume_queue = 20 * 1000;
    config.max_hash_slot_num = 1000;
    config.max_index_num = 5000;
    // Less than what is written between two looks at the disk: the last byte will be met.
    config.disk_space_warning_level_ratio = 98;
    config.clean_file_forcibly_enable = false;
  }
  bool can_run() const { return !disk.path().empty(); }

  void open() {
    store.reset();
    auto opened = message_store::open(directory, config, {0x7F000001, 10911}, "1", first_send);
    if (!opened) FAIL(sentence(opened.error()));
    store = std::move(*opened);
  }
  bool send() {
    const std::string body(4000, 'x');
    if (!store->append(test::batch_of("orders", sent % 4, {body}), first_send + sent)) return false;
    if (!store->commit()) return false;
    store->publish(first_send);
    store->is_disk_filling();
    ++sent;
    return true;
  }
  void fill() {
    while (send())
      if (sent > 20'000) FAIL("the disk does not fill up");
  }
  int readable() const {
    int count = 0;
    for (int queue = 0; queue < 4; ++queue)
      count += static_cast<int>(test::bodies_in(*store->view(), "orders", queue).size());
    return count;
  }
  /// What the log's actor does every half second, and every ten.
  void tick() {
    // Files are stamped with this clock.
    const auto clock_ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                            std::chrono::system_clock::now().time_since_epoch())
                            .count();
    if (store->needs_probe()) store->probe();
    if (!store->is_broken()) {
      const auto job = store->start_flush(true);
      const auto synced = sync(job);
      store->finish_flush(job, synced ? caf::error{} : synced.error());
    }
    static_cast<void>(store->clean(clock_ms, 12));
  }
};

} // namespace

TEST_CASE("D21: on a disk that it filled itself a store serves reads, restarts, and takes messages "
          "again once old ones expire"
          * doctest::test_suite("privileged")) {
  full_disk_stage s;
  if (!s.can_run()) return cafmq::test::skip(no_rights);
  s.open();
  s.fill();
  REQUIRE(s.sent > 1000);
  CHECK(s.readable() == s.sent);
  s.tick();
  CHECK(s.readable() == s.sent); // nothing goes before its time
  for (int restart = 0; restart < 3; ++restart) {
    s.open(); // after a crash
    CHECK(s.readable() == s.sent);
    s.fill();
  }
  s.config.disk_max_used_space_ratio = 50;
  s.config.file_reserved_time = std::chrono::hours{0};
  s.open();
  for (int round = 0; round < 3; ++round)
    s.tick();
  CHECK(s.store->refusal().value_or("") == "");
  CHECK(s.send());
}

TEST_CASE("D21: a disk that another program fills to the last byte costs no message, and a store "
          "can be opened on it"
          * doctest::test_suite("privileged")) {
  full_disk_stage s;
  if (!s.can_run()) return cafmq::test::skip(no_rights);
  s.config.disk_space_warning_level_ratio = 90;
  s.open();
  for (int i = 0; i < 1000; ++i)
    REQUIRE(s.send());
  const auto other = s.disk.path() + "/other";
  const int fd = ::open(other.c_str(), O_WRONLY | O_CREAT, 0644);
  const std::string block(4096, 'o');
  while (::write(fd, block.data(), block.size()) > 0) {
  }
  ::close(fd);
  s.fill();
  for (int round = 0; round < 3; ++round)
    s.tick();
  CHECK(s.store->refusal());
  CHECK(s.readable() == s.sent);
  REQUIRE(s.store->close()); // into the reserve
  s.open();
  CHECK(s.readable() == s.sent);
  ::unlink(other.c_str());
  s.tick();
  CHECK(s.send());
}

} // namespace full_disk_test
