#include <atomic>
#include <doctest/doctest.h>
#include <thread>
#include <vector>

#include "actors/client/consumer/shared_batch.hpp"
#include "actors/client/consumer/stored_records.hpp"

namespace shared_batch_test {

using namespace cafmq;

namespace {

shared_batch_ptr share(std::int64_t first, std::int64_t last, bool in_order = false,
                       std::int32_t queue = 0) {
  consume_batch batch;
  batch.delivery = {first + 1};
  batch.queue = {{"orders"}, {"broker-a"}, {queue}};
  batch.records = test::records_between(first, last);
  batch.end = static_cast<std::uint32_t>(batch.records.size());
  batch.count = static_cast<std::int32_t>(last - first + 1);
  batch.in_order = in_order;
  return std::make_shared<shared_batch>(std::move(batch));
}

} // namespace

TEST_CASE("shared_batch: each claim gets the next messages, the last one what is left") {
  auto batch = share(0, 6);
  auto first = batch->claim(3), second = batch->claim(3), third = batch->claim(3);
  CHECK(first.count == 3);
  CHECK(second.begin == first.end);
  CHECK(third.count == 1);
  CHECK_FALSE(batch->has_more());
  CHECK(batch->claim(3).empty());
  CHECK(share(0, 6, true)->claim(1).count == 7); // in order nobody shares
}

TEST_CASE("shared_batch: what nobody has begun goes back, and cannot be claimed any more") {
  auto batch = share(0, 6);
  auto begun = batch->claim(2);
  auto rest = batch->close();
  CHECK(rest.begin == begun.end);
  CHECK(rest.end == batch->batch().end);
  CHECK(batch->claim(1).empty());
  CHECK(batch->close().empty());
}

TEST_CASE("shared_batch: threads that claim at once get every message, each once") {
  auto batch = share(0, 4'999);
  std::vector<std::atomic<int>> taken(5'000);
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i)
    threads.emplace_back([&] {
      for (auto part = batch->claim(2); !part.empty(); part = batch->claim(2))
        for (; !part.empty(); part.begin = front_of(batch->batch().records, part, 1).end)
          ++taken[static_cast<std::size_t>(offset_at(batch->batch().records, part.begin).value)];
    });
  for (auto& thread : threads)
    thread.join();
  for (const auto& times : taken)
    CHECK(times == 1);
}

TEST_CASE("work_line: the oldest batch comes first, and a queue can be taken out") {
  work_line line;
  CHECK(line.front() == nullptr);
  auto first = share(0, 1), other = share(2, 3, false, 1), last = share(4, 5);
  for (const auto& batch : {first, other, last})
    line.put(batch);
  CHECK(line.front() == first);
  first->claim(2);
  CHECK(line.front() == other);
  last->claim(1);
  auto returned = line.recall(last->batch().queue);
  REQUIRE(returned.size() == 1);
  CHECK(returned[0].delivery == last->batch().delivery);
  CHECK(returned[0].part.end == last->batch().end);
  CHECK(line.front() == other);
}

} // namespace shared_batch_test
