#include <doctest/doctest.h>

#include "actors/gateway/gathered_sends.hpp"
#include "messages/codec/delayed_records.hpp"

namespace gathered_sends_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

void add(gathered_sends<std::int32_t>& to, std::int32_t queue, std::int32_t opaque,
         std::size_t bytes = 10, std::int32_t count = 1) {
  local_send batch;
  batch.topic.value = "orders";
  batch.queue.value = queue;
  batch.count = count;
  to.add(std::move(batch), byte_block::bytes(bytes, static_cast<std::uint8_t>(opaque)), {}, opaque);
}

} // namespace

TEST_CASE("gathered_sends: those for one queue are one batch, in their order") {
  gathered_sends<std::int32_t> sends;
  add(sends, 1, 1, 10, 3);
  add(sends, 2, 2);
  add(sends, 1, 3, 20);
  auto runs = sends.take();
  REQUIRE(runs.size() == 2);
  CHECK(sends.take().empty());
  auto& first = runs[0];
  CHECK(first.batch.count == 4);
  CHECK(first.drafts.size() == 30);
  CHECK(first.drafts[10] == 3);
  CHECK(runs[1].batch.queue == queue_id{2});

  send_receipt receipt;
  receipt.first_offset.value = 100;
  receipt.first_position.value = 5'000;
  std::vector<std::int64_t> told;
  first.share(receipt, [&](const auto& one, const send_receipt& own) {
    told.insert(told.end(), {one.to, own.first_offset.value, own.first_position.value});
  });
  CHECK(told == std::vector<std::int64_t>{1, 100, 5'000, 3, 103, 5'010});
}

TEST_CASE("gathered_sends: a batch that is refused is split into what the client sent") {
  gathered_sends<std::int32_t> sends;
  add(sends, 1, 1, 10, 2);
  add(sends, 1, 2, 20);
  auto whole = std::move(sends.take().front());
  whole.batch.drafts = byte_block{std::exchange(whole.drafts, {})};
  const auto parts = whole.split();
  REQUIRE(parts.size() == 2);
  CHECK(parts[0].batch.count == 2);
  CHECK(parts[0].drafts == byte_block::bytes(10, 1));
  CHECK(parts[1].batch.count == 1);
  CHECK(parts[1].drafts == byte_block::bytes(20, 2));
  CHECK(parts[1].members.front().to == 2);
}

TEST_CASE("gathered_sends: a batch does not grow without end") {
  gathered_sends<std::int32_t> sends;
  for (int i = 0; i < 3; ++i)
    add(sends, 1, i, 40'000);
  CHECK(sends.take().size() == 3);
}

TEST_CASE("gathered_sends: delayed sends are batched by class, and located as they are stored") {
  const std::string properties = std::string{"DELAY\x01"} + "3\x02";
  byte_block::bytes drafts;
  encode_draft(drafts, {.topic = "orders", .body = "body", .properties = properties});
  gathered_sends<std::int32_t> sends;
  for (const int delay : {3, 0, 3}) {
    local_send batch;
    batch.topic.value = "orders";
    batch.delay = static_cast<delay_class>(delay);
    sends.add(std::move(batch), drafts, {}, delay);
  }
  auto runs = sends.take();
  REQUIRE(runs.size() == 2);
  runs[0].batch.drafts = byte_block{std::exchange(runs[0].drafts, {})};
  std::vector<std::int64_t> positions;
  runs[0].share({}, [&](const auto&, const send_receipt& own) {
    positions.push_back(own.first_position.value);
  });
  const auto stored = put_off(check_record(drafts).record, {0});
  REQUIRE(stored);
  CHECK(positions == std::vector<std::int64_t>{0, std::ssize(*stored)});
}

} // namespace gathered_sends_test
