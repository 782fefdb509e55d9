#include <algorithm>
#include <doctest/doctest.h>
#include <random>
#include <set>

#include "actors/client/consumer/process_queue.hpp"
#include "actors/client/consumer/stored_records.hpp"

namespace process_queue_test {

using namespace cafmq;

namespace {

/// A run of `count` messages.
record_run run_of(std::int64_t first, std::int32_t count) {
  return *read_run(test::records_between(first, first + count - 1), {first});
}

const auto message_bytes = run_of(0, 1).all.bytes();

/// `count` messages of a run, from the one at `index` on.
batch_part part_of(const record_run& run, std::int32_t index, std::int32_t count) {
  auto begin = front_of(run.records, run.all, index).end;
  return front_of(run.records, {begin, run.all.end, 0}, count);
}

} // namespace

TEST_CASE("C5 process_queue: what may be committed is the smallest unfinished offset") {
  process_queue queue{{100}};
  CHECK(queue.committable() == queue_offset{100});
  auto run = run_of(100, 10);
  auto a = queue.add(run);
  auto b = queue.add(run_of(110, 10));
  auto c = queue.add(run_of(120, 10));
  CHECK(queue.next() == queue_offset{130});
  queue.finish(b, run.all);
  CHECK(queue.committable() == queue_offset{100});
  queue.finish(a, run.all, {{{103}, 10}, {{107}, 10}});
  CHECK(queue.committable() == queue_offset{103});
  queue.finish(c, run.all);
  queue.finish_straggler({103});
  CHECK(queue.committable() == queue_offset{107});
  CHECK(queue.messages() == 1);
  CHECK(queue.bytes() == 10);
  CHECK(queue.span() == 22);
  queue.finish_straggler({107});
  CHECK(queue.empty());
  CHECK(queue.committable() == queue_offset{130});
}

TEST_CASE(
  "C11 process_queue: filtered messages are passed when nothing before them is unfinished") {
  process_queue queue{{0}};
  auto run = run_of(3, 2);
  auto a = queue.add(run);
  queue.advance({50});
  CHECK(queue.next() == queue_offset{50});
  CHECK(queue.committable() == queue_offset{3});
  queue.finish(a, run.all);
  CHECK(queue.committable() == queue_offset{50});
  queue.advance({10});
  CHECK(queue.next() == queue_offset{50});
}

TEST_CASE("process_queue: the head is what is unfinished of the oldest run") {
  process_queue queue{{0}};
  CHECK_FALSE(queue.head());
  auto run = run_of(0, 10);
  auto a = queue.add(run);
  auto b = queue.add(run_of(10, 10));
  CHECK(queue.head()->run == a);
  queue.finish(a, part_of(run, 0, 4));
  CHECK(queue.head()->part.begin == part_of(run, 4, 1).begin);
  CHECK(queue.committable() == queue_offset{4});
  CHECK(queue.messages() == 16);
  CHECK(queue.bytes() == 16 * message_bytes);
  queue.finish(a, part_of(run, 4, 6));
  CHECK(queue.find(a) == nullptr);
  CHECK(queue.head()->run == b);
  CHECK(queue.committable() == queue_offset{10});
}

TEST_CASE("process_queue: pulling pauses by count, bytes and span, each beyond its limit only") {
  process_queue queue{{0}};
  flow_limits limits{.messages = 20, .bytes = 30 * message_bytes, .span = 25};
  auto run = run_of(0, 20);
  auto a = queue.add(run);
  CHECK(queue.permit(limits) == pull_permit::granted);
  queue.add(run_of(20, 1));
  CHECK(queue.permit(limits) == pull_permit::too_many_messages);
  limits.messages = 100;
  CHECK(queue.permit(limits) == pull_permit::granted);
  queue.finish(a, run.all, {{{0}, message_bytes}});
  queue.add(run_of(21, 5));
  CHECK(queue.permit(limits) == pull_permit::granted); // span 25
  queue.add(run_of(26, 1));
  CHECK(queue.permit(limits) == pull_permit::span_too_wide);
  limits.span = 0; // orderly
  CHECK(queue.permit(limits) == pull_permit::granted);
  limits.bytes = 8 * message_bytes - 1;
  CHECK(queue.permit(limits) == pull_permit::too_many_bytes);
}

TEST_CASE("C5 process_queue: no order of finishing ever lets a commit skip a message") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 chance{seed};
    auto below = [&](std::uint64_t n) { return chance() % n; };
    struct open_part {
      run_id run;
      batch_part part;
      std::int64_t first;
    };
    process_queue queue{{10}};
    std::set<std::int64_t> unfinished; // the model
    std::vector<open_part> open;
    std::vector<std::int64_t> stragglers;
    queue_offset committed{10};
    for (int step = 0; step < 200; ++step) {
      switch (below(4)) {
        case 0: {
          auto first = queue.next().value + static_cast<std::int64_t>(below(3));
          auto run = run_of(first, 1 + static_cast<std::int32_t>(below(5)));
          auto id = queue.add(run);
          for (std::int32_t i = 0, count = 0; i < run.all.count; i += count) {
            count = std::min(1 + static_cast<std::int32_t>(below(3)), run.all.count - i);
            open.push_back({id, part_of(run, i, count), first + i});
          }
          for (int i = 0; i < run.all.count; ++i)
            unfinished.insert(first + i);
          if (below(2) == 0) queue.advance(queue.next() + static_cast<std::int64_t>(below(4)));
          break;
        }
        case 1:
        case 2: {
          if (open.empty()) break;
          auto at = open.begin() + static_cast<std::ptrdiff_t>(below(open.size()));
          std::vector<straggler> failed;
          for (auto offset = at->first; offset < at->first + at->part.count; ++offset) {
            if (below(4) == 0) {
              failed.push_back({{offset}, message_bytes});
              stragglers.push_back(offset);
            } else {
              unfinished.erase(offset);
            }
          }
          queue.finish(at->run, at->part, failed);
          open.erase(at);
          break;
        }
        default:
          if (stragglers.empty()) break;
          auto at = stragglers.begin() + static_cast<std::ptrdiff_t>(below(stragglers.size()));
          queue.finish_straggler({*at});
          unfinished.erase(*at);
          stragglers.erase(at);
      }
      queue.check_invariants();
      auto expected = unfinished.empty() ? queue.next().value : *unfinished.begin();
      CHECK(queue.committable().value == expected);
      CHECK(queue.committable() >= committed);
      CHECK(queue.messages() == static_cast<std::int64_t>(unfinished.size()));
      CHECK(queue.bytes() == message_bytes * queue.messages());
      committed = queue.committable();
    }
  }
}

} // namespace process_queue_test
