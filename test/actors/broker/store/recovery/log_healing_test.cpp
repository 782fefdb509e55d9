#include <doctest/doctest.h>

#include "actors/broker/store/recovery/log_healing.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

using namespace cafmq;
using test::batch_of;
using test::numbered;

TEST_CASE("log_healing: bytes of another copy bring damaged messages back, and nothing else does") {
  test::store_stage<test::faulty_directory> s;
  for (int i = 0; i < 9; ++i)
    s.send(batch_of("orders", 0, {"body " + std::to_string(i)}));
  const auto size = s.store->end().value / 9;
  const std::string path = "commitlog/" + segment_name(0);
  const auto copy = s.directory.read_small(path);
  REQUIRE(copy);
  const std::vector<std::uint8_t> whole{(*copy)->begin(), (*copy)->end()};
  const auto records = [&](std::int64_t from, std::int64_t to) {
    return std::span{whole}.subspan(static_cast<std::size_t>(from * size),
                                    static_cast<std::size_t>((to - from) * size));
  };
  s.store.reset();
  for (std::int64_t at = 3 * size; at < 5 * size; ++at) // two messages lose their headers
    if (at % size < 90) s.directory.flip_bit(path, at, 4);
  s.open();
  CHECK(s.bodies("orders", 0).size() == 7);
  CHECK(code_of(s.store->heal({2 * size}, records(2, 3)).error()) == errc::message_not_found);
  CHECK(code_of(s.store->heal({3 * size}, records(4, 5)).error()) == errc::message_illegal);
  CHECK(code_of(s.store->heal({4 * size}, records(4, 6)).error()) == errc::message_illegal);
  REQUIRE(s.store->heal({4 * size}, records(4, 5)));
  CHECK(s.bodies("orders", 0).size() == 8);
  CHECK(s.store->damage().all() == std::vector{log_gap{{3 * size}, {4 * size}}});
  REQUIRE(s.store->heal({3 * size}, records(3, 4)));
  CHECK(s.bodies("orders", 0) == numbered(0, 9));
  CHECK(s.store->damage().all().empty());
  s.open();
  CHECK(s.bodies("orders", 0) == numbered(0, 9));
}

TEST_CASE("log_healing: the blank that ends a file comes back, and so does what lies behind it") {
  test::store_stage<test::faulty_directory> s;
  s.config.mapped_file_size_commit_log = 2'000;
  s.open();
  std::vector<send_receipt> receipts;
  for (int i = 0; i < 20; ++i)
    receipts.push_back(s.send(batch_of("orders", 0, {"body " + std::to_string(i)})));
  const std::int64_t segment = 2'000;
  std::size_t last = 0; // of the first file
  while (receipts[last + 1].first_position.value < segment)
    ++last;
  const auto size = std::ssize(s.store->view()->read_log({segment}, 1)->bytes.span());
  const log_position blank = receipts[last].first_position + size;
  const auto head = s.store->view()->read_log(blank, 8);
  const auto behind = s.store->view()->read_log({segment}, static_cast<std::int32_t>(size));
  REQUIRE(head);
  REQUIRE(head->bytes.size() == 8);
  REQUIRE(behind);
  s.store.reset();
  for (std::int64_t at = 0; at < 8; ++at)
    s.directory.flip_bit("commitlog/" + segment_name(0), blank.value + at, 4);
  for (std::int64_t at = 0; at < 90; ++at)
    s.directory.flip_bit("commitlog/" + segment_name(segment), at, 4);
  s.open();
  CHECK(s.bodies("orders", 0).size() == 19);
  CHECK(code_of(s.store->heal(blank, behind->bytes.span()).error()) == errc::message_illegal);
  CHECK(s.store->heal(blank, head->bytes.span()) == log_position{segment});
  REQUIRE(s.store->heal({segment}, behind->bytes.span()));
  CHECK(s.bodies("orders", 0) == numbered(0, 20));
  CHECK(s.store->damage().all().empty());
}

TEST_CASE("log_healing: the last messages of a queue come back, also when nothing tells of them") {
  test::store_stage<test::faulty_directory> s;
  s.send(batch_of("orders", 0, {"body 0"}));
  const auto first = s.store->end();
  s.send(batch_of("orders", 0, {"body 1"}));
  const auto second = s.store->end();
  s.send(batch_of("orders", 0, {"body 2"}));
  const auto behind = s.store->end();
  s.send(batch_of("payments", 0, {"behind"}));
  const std::string path = "commitlog/" + segment_name(0);
  const auto copy = s.directory.read_small(path);
  REQUIRE(copy);
  const std::vector<std::uint8_t> whole{(*copy)->begin(), (*copy)->end()};
  const auto records = [&](log_position from, log_position to) {
    return std::span{whole}.subspan(static_cast<std::size_t>(from.value),
                                    static_cast<std::size_t>(to - from));
  };
  s.store.reset();
  for (const auto begin : {first, second})
    for (auto at = begin.value; at < begin.value + 90; ++at)
      s.directory.flip_bit(path, at, 4);
  for (const auto* folder : {"consumequeue/orders/0", "consumequeue/payments/0"}) {
    const auto listed = s.directory.files(folder);
    REQUIRE(listed);
    for (const auto& file : *listed)
      REQUIRE(s.directory.remove(std::string{folder} + "/" + file.name));
  }
  s.open();
  CHECK(s.bodies("orders", 0) == numbered(0, 1));
  // The one before is still lost, and keeps its place.
  REQUIRE(s.store->heal(second, records(second, behind)));
  CHECK(s.bodies("orders", 0) == std::vector<std::string>{"body 0", "body 2"});
  REQUIRE(s.store->heal(first, records(first, second)));
  CHECK(s.bodies("orders", 0) == numbered(0, 3));
  s.send(batch_of("orders", 0, {"body 3"}));
  CHECK(s.bodies("orders", 0) == numbered(0, 4));
}

TEST_CASE("log_healing: a repaired record of another queue is not taken for a lost message") {
  test::store_stage<test::faulty_directory> s;
  std::vector<log_position> ends;
  for (int i = 0; i < 3; ++i)
    for (const auto* topic : {"orders", "orders", "secret", "filler"}) {
      const bool is_second = std::string_view{topic} == "orders" && ends.size() % 4 == 1;
      s.send(batch_of(topic, is_second ? 1 : 0, {topic + std::to_string(i)}));
      ends.push_back(s.store->end());
    }
  const std::string path = "commitlog/" + segment_name(0);
  const auto copy = s.directory.read_small(path);
  REQUIRE(copy);
  const std::vector<std::uint8_t> whole{(*copy)->begin(), (*copy)->end()};
  const auto heal = [&](std::size_t record) {
    return s.store->heal(ends[record - 1],
                         std::span{whole}.subspan(static_cast<std::size_t>(ends[record - 1].value),
                                                  static_cast<std::size_t>(ends[0].value)));
  };
  const std::size_t order = 4, secret = 6; // both have offset 1 in queue 0
  s.store.reset();
  for (const auto record : {order, secret})
    for (std::int64_t at = 0; at < 90; ++at)
      s.directory.flip_bit(path, ends[record - 1].value + at, 4);
  for (const auto* queue : {"orders/0", "orders/1", "secret/0", "filler/0"})
    REQUIRE(s.directory.remove(std::string{"consumequeue/"} + queue + "/" + segment_name(0)));
  s.open();
  REQUIRE(heal(secret));
  CHECK(s.bodies("orders", 0) == std::vector<std::string>{"orders0", "orders2"});
  local_pull filtered;
  filtered.topic = {"orders"};
  filtered.filter.codes = {1};
  CHECK(s.store->view()->read(filtered)->damaged == std::vector{queue_offset{1}});
  REQUIRE(heal(order));
  CHECK(s.bodies("orders", 0) == std::vector<std::string>{"orders0", "orders1", "orders2"});
}
