#include <doctest/doctest.h>

#include "actors/broker/store/log/log_epochs.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/failed_assertion.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace log_epochs_test {

using namespace cafmq;
using test::batch_of;
using stage = test::store_stage<test::faulty_directory>;

namespace {

using epoch_list = std::vector<log_epoch>;

void send_numbered(stage& s, const std::string& topic, int count) {
  for (int i = 0; i < count; ++i)
    s.send(batch_of(topic, 0, {"body " + std::to_string(i)}));
}

std::int64_t first_rewritten(const stage& s, const std::string& topic, std::int64_t epoch) {
  return s.store->view()->first_rewritten({{topic}, {0}}, epoch).value;
}

} // namespace

TEST_CASE("log_epochs: numbers and starts grow, whatever the log lost, and stay on the disk") {
  memory_directory directory;
  log_epochs epochs{directory};
  REQUIRE(epochs.begin_next({0}, {0}));
  REQUIRE(epochs.begin_next({0}, {1000}));
  REQUIRE(epochs.begin_next({0}, {2000}));
  CHECK(epochs.all() == epoch_list{{1, {0}}, {2, {1000}}, {3, {2000}}});
  CHECK(epochs.rewritten_from(1) == log_position{1000});
  CHECK(epochs.rewritten_from(2) == log_position{2000});
  CHECK_FALSE(epochs.rewritten_from(3));
  REQUIRE(epochs.begin_next({0}, {800})); // a crash that lost two epochs
  CHECK(epochs.all() == epoch_list{{1, {0}}, {4, {800}}});
  for (int older : {1, 2, 3})
    CHECK(epochs.rewritten_from(older) == log_position{800});
  log_epochs again{directory};
  REQUIRE(again.load());
  CHECK(again.all() == epochs.all());
}

TEST_CASE("log_epochs: the newest 256 of the epochs that retention has taken are remembered") {
  memory_directory directory;
  log_epochs epochs{directory};
  for (std::int64_t end : {0, 100, 200, 300})
    REQUIRE(epochs.begin_next({0}, {end}));
  REQUIRE(epochs.begin_next({250}, {400}));
  CHECK(epochs.all() == epoch_list{{1, {0}}, {2, {100}}, {3, {200}}, {4, {300}}, {5, {400}}});
  for (std::int64_t end = 500; end <= 30'000; end += 100)
    REQUIRE(epochs.begin_next({end - 50}, {end}));
  CHECK(epochs.all().size() == 256 + 2);
  CHECK(epochs.all().front() == log_epoch{44, {4'300}});
}

TEST_CASE("log_epochs: the file has RocketMQ's format, and damage in it is refused") {
  const epoch_list epochs{{1, {0}}, {7, {123}}};
  const auto text = write_epochs(epochs);
  CHECK(text.starts_with("2\n"));
  CHECK(text.ends_with("\n1-0\n7-123\n"));
  CHECK(read_epochs(text) == epochs);
  CHECK(read_epochs("2\n0\n1-0\n7-123\n") == epochs); // without a CRC
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto damaged = text;
    damaged[at] ^= 1;
    CHECK_FALSE(read_epochs(damaged));
    CHECK_FALSE(read_epochs(text.substr(0, at)));
  }
  memory_directory directory;
  REQUIRE(directory.write_small("epochFileCheckpoint", "2\n1\n1-0\n7-123\n"));
  auto refused = log_epochs{directory}.load();
  REQUIRE_FALSE(refused);
  CHECK(code_of(refused.error()) == errc::store_corrupt);
}

TEST_CASE("L16: a clean restart keeps the log's epoch, and any other begins a new one") {
  stage s;
  CHECK(s.store->view()->log_epoch() == 1);
  send_numbered(s, "orders", 3);
  REQUIRE(s.store->close());
  s.open();
  CHECK(s.store->view()->log_epoch() == 1);
  s.open(); // a crash
  CHECK(s.store->view()->log_epoch() == 2);
  CHECK(first_rewritten(s, "orders", 1) == 3);
}

TEST_CASE("L16: after a crash the store knows which offsets of a queue may have changed") {
  stage s;
  send_numbered(s, "orders", 10);
  send_numbered(s, "quiet", 2);
  s.flush(true);
  send_numbered(s, "orders", 5);
  s.store.reset();
  s.directory.lose_unsynced();
  s.open();
  send_numbered(s, "orders", 20); // 5 of these have offsets that others had
  CHECK(first_rewritten(s, "orders", 1) == 10);
  CHECK(first_rewritten(s, "quiet", 1) == 2);
  CHECK(first_rewritten(s, "orders", 2) == 30); // nothing that belongs to the current epoch
  CHECK(first_rewritten(s, "orders", 0) == 30); // nor where it is unknown
  CHECK(first_rewritten(s, "unknown", 1) == 0);
  s.open();
  CHECK(first_rewritten(s, "orders", 1) == 10);
  CHECK(first_rewritten(s, "orders", 2) == 30);
}

TEST_CASE("log_epochs: epochs out of order are never stored") {
  memory_directory directory;
  log_epochs epochs{directory};
  CHECK(test::fails_assertion("are_ordered", [&] {
    static_cast<void>(epochs.adopt({{2, {0}}, {1, {50}}}));
  }));
  REQUIRE(epochs.adopt({{INT64_MAX, {0}}}));
  CHECK_FALSE(epochs.begin_next({0}, {50}));
}

} // namespace log_epochs_test
