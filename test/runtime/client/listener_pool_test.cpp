#include <atomic>
#include <doctest/doctest.h>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <set>
#include <stdexcept>

#include "actors/client/consumer/stored_records.hpp"
#include "runtime/client/listener_job.hpp"
#include "runtime/client/listener_pool.hpp"

namespace listener_pool_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

consume_batch batch_of(std::int64_t first, std::int64_t last, bool in_order = false) {
  consume_batch batch;
  batch.delivery = {first + 1};
  batch.queue = {{"orders"}, {"broker-a"}, {0}};
  batch.records = test::records_between(first, last);
  batch.end = static_cast<std::uint32_t>(batch.records.size());
  batch.count = static_cast<std::int32_t>(last - first + 1);
  batch.in_order = in_order;
  return batch;
}

std::vector<std::int64_t> offsets_of(std::span<const received_message> messages) {
  std::vector<std::int64_t> offsets;
  for (const auto& message : messages)
    offsets.push_back(message.queue_offset());
  return offsets;
}

/// What was told of a batch; by threads, in some tests.
struct told {
  std::mutex mutex;
  std::vector<consumed_parts> results;

  shared_batch_ptr share(consume_batch batch) {
    return std::make_shared<shared_batch>(std::move(batch), [this](consumed_parts done) {
      std::lock_guard lock{mutex};
      results.push_back(std::move(done));
    });
  }
};

struct calls {
  std::vector<std::vector<std::int64_t>> seen;
  std::set<std::int64_t> failing;
  consume_outcome operator()(std::span<const received_message> messages) {
    auto offsets = offsets_of(messages);
    seen.push_back(offsets);
    for (auto offset : offsets)
      if (failing.count(offset) != 0) return consume_status::reconsume_later;
    return consume_status::success;
  }
};

/// Works on a whole batch, and puts together what was told of it.
consumed_parts run(const consume_batch& batch, const listener_pool::listener& work,
                   std::int32_t calls_of) {
  std::atomic<std::int64_t> pace{0};
  told log;
  call_desk mine;
  consume(*log.share(batch), work, calls_of, pace, mine);
  consumed_parts all{batch.delivery, {}, {}, no_offset, {}};
  for (const auto& one : log.results) {
    all.parts.insert(all.parts.end(), one.parts.begin(), one.parts.end());
    all.failed.insert(all.failed.end(), one.failed.begin(), one.failed.end());
    all.untried = one.untried;
    all.elapsed += one.elapsed;
  }
  return all;
}

std::vector<queue_offset> offsets_of(const std::vector<failed_place>& failed) {
  std::vector<queue_offset> offsets;
  for (const auto& one : failed)
    offsets.push_back(one.offset);
  return offsets;
}

} // namespace

TEST_CASE("listener_pool: a listener gets at most consumeMessageBatchMaxSize messages a call") {
  calls work;
  auto batch = batch_of(0, 6);
  auto result = run(batch, std::ref(work), 3);
  CHECK(work.seen == std::vector<std::vector<std::int64_t>>{{0, 1, 2}, {3, 4, 5}, {6}});
  CHECK(result.failed.empty());
  CHECK(result.untried == no_offset);
  CHECK(result.elapsed > 0ns);
  CHECK(result.parts.front().begin == batch.begin);
  CHECK(result.parts.back().end == batch.end);
}

TEST_CASE("listener_pool: concurrent, all messages of a failed call fail, and the others go on") {
  calls work{{}, {4}};
  auto result = run(batch_of(0, 6), std::ref(work), 3);
  CHECK(work.seen.size() == 3);
  CHECK(offsets_of(result.failed) == std::vector<queue_offset>{{3}, {4}, {5}});
  CHECK(result.failed.front().from > 0); // who looks for them begins at their call
}

TEST_CASE("O2 listener_pool: in order, nothing is tried after a failure") {
  calls work{{}, {2}};
  auto result = run(batch_of(0, 6, true), std::ref(work), 1);
  CHECK(work.seen.size() == 3);
  CHECK(offsets_of(result.failed) == std::vector<queue_offset>{{2}});
}

TEST_CASE("listener_pool: messages that are to wait differently are told of apart") {
  std::atomic<std::int64_t> pace{0};
  told log;
  const auto wait_by_offset = [](std::span<const received_message> messages) {
    const auto offset = static_cast<std::int32_t>(messages.front().queue_offset());
    return consume_outcome{consume_status::reconsume_later, offset / 2};
  };
  call_desk mine;
  consume(*log.share(batch_of(0, 3)), wait_by_offset, 1, pace, mine);
  std::map<std::int64_t, std::int32_t> levels;
  for (const auto& one : log.results)
    for (const auto offset : offsets_of(one.failed))
      levels[offset.value] = one.delay_level;
  CHECK(levels == std::map<std::int64_t, std::int32_t>{{0, 0}, {1, 0}, {2, 1}, {3, 1}});
}

TEST_CASE("C7 listener_pool: a call that takes too long has failed, and others take its place") {
  std::atomic<bool> is_over{false};
  std::mutex mutex;
  std::vector<consumed_parts> results;
  std::multiset<std::int64_t> consumed;
  {
    listener_pool pool{{1, 1, 1ms}, [&](std::span<const received_message> messages) {
                         const auto offset = messages.front().queue_offset();
                         if (offset == 1) is_over.wait(false);
                         std::lock_guard lock{mutex};
                         consumed.insert(offset);
                         return consume_status::success;
                       }};
    const auto tell = [&](consumed_parts done) {
      std::lock_guard lock{mutex};
      results.push_back(std::move(done));
    };
    const auto count = [&] {
      std::lock_guard lock{mutex};
      std::int32_t all = 0;
      for (const auto& one : results)
        for (const auto& part : one.parts)
          all += part.count;
      return all;
    };
    pool.take(std::make_shared<shared_batch>(batch_of(0, 3), tell));
    while (count() < 4) {
      pool.look();
      std::this_thread::yield();
    }
    std::lock_guard lock{mutex};
    CHECK(consumed == std::multiset<std::int64_t>{0, 2, 3});
    is_over = true;
    is_over.notify_all();
  }
  std::vector<failed_place> failed;
  std::int32_t told = 0;
  for (const auto& one : results) {
    failed.insert(failed.end(), one.failed.begin(), one.failed.end());
    for (const auto& part : one.parts)
      told += part.count;
  }
  CHECK(offsets_of(failed) == std::vector<queue_offset>{{1}});
  CHECK(told == 4); // each once, though the call has returned
}

TEST_CASE("listener_job: jobs share a report only in ascending order, and if they were tried") {
  shared_batch batch{batch_of(0, 4)};
  const batch_reader reader{batch.batch()};
  std::vector<listener_job> jobs(5);
  for (auto& one : jobs) {
    REQUIRE(one.claim(batch, reader, 1));
    const auto offset = one.next_call().front().queue_offset();
    one.complete_call(offset == 3 ? consume_status::not_begun : consume_status::success);
    CHECK(one.next_call().empty());
  }
  consumed_parts report;
  CHECK(jobs[0].add_to(report));
  CHECK(jobs[2].add_to(report));
  CHECK_FALSE(jobs[1].add_to(report));
  CHECK_FALSE(jobs[3].add_to(report));
  CHECK(report.parts.size() == 2);
  report = {};
  CHECK(jobs[3].add_to(report));
  CHECK_FALSE(jobs[4].add_to(report));
  CHECK(report.untried == queue_offset{3});
}

TEST_CASE("listener_pool: an exception is a failure") {
  auto result = run(
    batch_of(0, 1), [](auto) -> consume_status { throw std::runtime_error{"no"}; }, 1);
  CHECK(result.failed.size() == 2);
}

TEST_CASE("listener_pool: in order, a revoked batch ends at the next call") {
  auto batch = batch_of(0, 6, true);
  auto result = run(
    batch,
    [&](std::span<const received_message> messages) {
      if (messages.front().queue_offset() == 2) batch.wanted.revoke();
      return consume_status::success;
    },
    1);
  CHECK(result.untried == queue_offset{3});
  calls work;
  CHECK(run(batch, std::ref(work), 2).untried == queue_offset{0});
  CHECK(work.seen.empty());
}

TEST_CASE("C9 listener_pool: other tags with the same hash are passed over") {
  auto batch = batch_of(0, 0);
  batch.records = test::records_of({{0, "Aa"}, {1, "BB"}, {2, ""}, {3, "Aa"}});
  batch.end = static_cast<std::uint32_t>(batch.records.size());
  batch.count = 4;
  batch.tags = {"Aa"};
  calls work;
  auto result = run(batch, std::ref(work), 10);
  CHECK(work.seen == std::vector<std::vector<std::int64_t>>{{0, 3}});
  CHECK(result.failed.empty());
  batch.tags = {"none"};
  work.seen.clear();
  run(batch, std::ref(work), 1);
  CHECK(work.seen.empty());
}

TEST_CASE("listener_pool: a damaged record is passed over alone") {
  auto batch = batch_of(0, 3);
  auto bytes = batch.records.span();
  std::vector<std::uint8_t> damaged{bytes.begin(), bytes.end()};
  damaged[damaged.size() / 4 + 4] ^= 0xFF; // the magic of the second
  batch.records = byte_block{std::move(damaged)};
  calls work;
  CHECK(run(batch, std::ref(work), 4).failed.empty());
  CHECK(work.seen == std::vector<std::vector<std::int64_t>>{{0, 2, 3}});
}

TEST_CASE("listener_pool: several threads work at once, no more than allowed") {
  std::promise<void> all_here;
  std::atomic<int> here{0};
  std::promise<void> go;
  auto gate = go.get_future().share();
  std::promise<void> all_done;
  std::atomic<int> done{0};
  told log;
  {
    listener_pool pool{{3, 1}, [&](auto) {
                         if (++here == 3) all_here.set_value();
                         gate.wait();
                         if (++done == 6) all_done.set_value();
                         return consume_status::success;
                       }};
    pool.take(log.share(batch_of(0, 5)));
    CHECK(all_here.get_future().wait_for(10s) == std::future_status::ready);
    CHECK(here == 3);
    go.set_value();
    CHECK(all_done.get_future().wait_for(10s) == std::future_status::ready);
    pool.stop();
  }
  CHECK(here == 6);
}

TEST_CASE("listener_pool: quick messages behind a slow one go to another thread") {
  std::promise<void> others_done, go;
  std::atomic<int> others{0};
  told log;
  listener_pool pool{{2, 1}, [&](std::span<const received_message> messages) {
                       if (messages.front().queue_offset() == 25)
                         go.get_future().wait();
                       else if (++others == 499)
                         others_done.set_value();
                       return consume_status::success;
                     }};
  pool.take(log.share(batch_of(0, 499)));
  CHECK(others_done.get_future().wait_for(10s) == std::future_status::ready);
  go.set_value();
}

TEST_CASE("listener_pool: what nobody has begun is taken back, and a stop forgets the rest") {
  std::promise<void> busy, go;
  std::atomic<int> begun{0};
  told log;
  listener_pool pool{{1, 1}, [&](auto) {
                       if (++begun == 1) busy.set_value();
                       go.get_future().wait();
                       return consume_status::success;
                     }};
  auto first = batch_of(0, 3), other = batch_of(10, 10);
  other.queue.id = {1};
  pool.take(log.share(first));
  busy.get_future().wait();
  pool.take(log.share(other));
  auto returned = pool.recall(first.queue);
  REQUIRE(returned.size() == 1);
  CHECK(returned[0].delivery == first.delivery);
  CHECK(returned[0].part.bytes() == 3 * (first.end / 4)); // all but the one at work
  CHECK(pool.recall(first.queue).empty());
  pool.stop();
  pool.take(log.share(batch_of(30, 30)));
  go.set_value();
}

} // namespace listener_pool_test
