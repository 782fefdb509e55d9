#include <doctest/doctest.h>

#include "actors/broker/consumer_group/pop_buffer.hpp"
#include "actors/broker/consumer_group/pop_stage.hpp"
#include "messages/codec/metadata_records.hpp"

namespace cafmq::test::pops::pop_buffer_test {

using namespace std::chrono_literals;

/// The first message of a long backlog is in flight, and so is one of another group behind it.
struct blocked_queue : queue_stage {
  static constexpr std::int64_t backlog = 12'000;

  blocked_queue() : queue_stage(std::vector<std::string>(backlog, "busy")) {
    groups.insert(groups.end(), {"quiet", "quiet"});
    REQUIRE(pop(pop_order::one_by_one) == offsets{0});
    for (int reads = 0; reads < 12; ++reads)
      refill();
    REQUIRE(pop(pop_order::one_by_one) == offsets{backlog});
  }
};

TEST_CASE_FIXTURE(blocked_queue, "pop_buffer: a backlog is saved as one offset, also in the log") {
  const auto saved = queue.progress({{"orders"}, {0}}, start, wall);
  CHECK(saved.open.size() + saved.ahead.open.size() == 2);
  CHECK(saved.ahead.backlogs.size() == 2);
  const auto read = decode_metadata_change(encode_metadata_change({pop_changes{{"g"}, {{saved}}}}));
  REQUIRE(read);
  CHECK(std::get<pop_changes>(read->at(0)).changed.at(0).progress == saved);
}

TEST_CASE_FIXTURE(blocked_queue, "pop_buffer: blocked messages that were dropped come in order") {
  CHECK(queue.unused_bytes() > 0);
  for (std::int64_t offset = 0; offset < 5; ++offset) {
    queue.drop_blocked();
    CHECK(queue.unused_bytes() == 0);
    CHECK(pop(pop_order::one_by_one).empty());
    CHECK(done(offset));
    CHECK(pop(pop_order::one_by_one) == offsets{offset + 1});
  }
}

TEST_CASE("pop_buffer: a few large messages fill it, and blocked ones make room") {
  constexpr std::uint32_t half = pop_buffer::bytes_max / 2, order = 7;
  pop_buffer buffer;
  for (std::int64_t offset = 0; offset < 10; ++offset)
    buffer.add({offset}, {{}, 0, offset < 2 ? half : 100, order});
  buffer.make_room([](std::uint32_t) { return false; });
  CHECK(buffer.is_full());
  buffer.make_room([](std::uint32_t) { return true; });
  CHECK(buffer.bytes() == half);
  buffer.offer([](const auto&) { return pop_buffer::choice::take; });
  CHECK(buffer.bytes() == 0);
  CHECK(buffer.first() == queue_offset{1});
}

TEST_CASE_FIXTURE(blocked_queue, "pop_buffer: a release that ignores backlogs skips nothing") {
  auto saved = queue.progress({}, start, wall);
  saved.ahead = {};
  queue_stage earlier{groups, saved};
  CHECK(earlier.done(0));
  CHECK(earlier.pop(pop_order::one_by_one) == offsets{1});
}

TEST_CASE_FIXTURE(blocked_queue, "pop_buffer: a backlog goes on where it can be read") {
  queue.drop_unused();
  CHECK(done(0));
  pulled_messages found;
  SUBCASE("after its expired messages") {
    found.status = pull_status::offset_illegal;
    found.next = {5'000};
    queue.take_again(*queue.next_again(), found, start);
    CHECK(pop(pop_order::one_by_one) == offsets{5'000});
  }
  SUBCASE("when a new master shows it") {
    found.next = {1};
    queue.take_again(*queue.next_again(), found, start);
    CHECK_FALSE(queue.next_again());
    queue.expire(*queue.next_expiry());
    CHECK(pop(pop_order::one_by_one) == offsets{1});
  }
}

TEST_CASE(
  "pop_buffer: messages that wait for redelivery do not keep the first one from being read") {
  queue_stage s{std::vector<std::string>(6'000, "x")};
  pop_progress saved{{}, 0, wall, {6'000}};
  for_each_pulled(s.read({{0}, 6'000}).records, [&](queue_offset offset, const auto& record) {
    saved.open.push_back({offset, 1, offset.value == 0 ? wall + 1'000 : 0, record.order()});
  });
  s.queue = {saved, start, wall};
  for (int reads = 0; reads < 6; ++reads)
    CHECK(s.pop(pop_order::one_by_one).empty());
  s.queue.expire(start + 1s);
  CHECK(s.pop(pop_order::one_by_one) == offsets{0});
}

} // namespace cafmq::test::pops::pop_buffer_test
