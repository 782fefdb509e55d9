#include <doctest/doctest.h>
#include <random>
#include <set>

#include "actors/broker/deferred/delay/timer_index.hpp"

namespace timer_index_test {

using namespace cafmq;

namespace {

constexpr wall_time_ms start = 1'800'000'000'000;

std::vector<std::int64_t> take(timer_index& index, wall_time_ms now, std::size_t count_max = 100) {
  std::vector<std::int64_t> offsets;
  for (const auto& one : index.take_due(now, count_max))
    offsets.push_back(one.offset.value);
  index.finish();
  return offsets;
}

using offsets = std::vector<std::int64_t>;

} // namespace

TEST_CASE("T4: messages are due at their own times, whatever their order") {
  timer_index index{{}, start};
  for (const auto wait : {5'000, 1'000, 3'000, 1'000})
    index.add(start + wait);
  CHECK(index.next_due() == start + 1'000);
  CHECK(take(index, start + 999).empty());
  CHECK(take(index, start + 1'000) == offsets{1, 3});
  CHECK(index.mark() == timer_mark{start + 1'000, {4}, {0}});
  CHECK(take(index, start + 10'000, 1) == offsets{2});
  CHECK(index.mark().until == start + 4'999); // another one is due
  CHECK(take(index, start + 10'000) == offsets{0});
  CHECK(index.mark() == timer_mark{start + 10'000, {4}, {4}});
  CHECK_FALSE(index.next_due());
}

TEST_CASE("timer_index: the next leader goes on behind the last mark") {
  timer_index former{{}, start - 3'600'000};
  const auto codes = {start + 1'000, start + 9'000, start + 2'000, start + 3'000};
  for (const auto code : codes)
    former.add(code);
  CHECK(take(former, start + 2'500) == offsets{0, 2});
  const auto mark = former.mark();
  CHECK(mark == timer_mark{start + 2'500, {4}, {1}});
  CHECK(take(former, start + 3'000) == offsets{3}); // which nobody wrote down
  timer_index next{mark, start + 4'000};
  CHECK(next.next() == queue_offset{1});
  for (const auto code : {start + 9'000, start + 2'000, start + 3'000, start + 1'500})
    next.add(code); // the last one came late
  const auto due = next.take_due(start + 4'000, 100);
  REQUIRE(due.size() == 2);
  CHECK(due[0].offset == queue_offset{3});
  CHECK(due[0].may_be_there);
  CHECK(due[1].offset == queue_offset{4});
}

TEST_CASE("timer_index: a mark that outlived its messages in a power cut hides no others") {
  const timer_mark mark{start, {18}, {18}};
  CHECK(confined(mark, {20}) == mark);
  CHECK(confined(mark, {17}) == timer_mark{start, {17}, {17}});
  timer_index index{confined(mark, {17}), start};
  CHECK(index.next() == queue_offset{17});
  index.add(start - 1); // it was due before it came
  CHECK(index.take_due(start, 10).size() == 1);
}

TEST_CASE("T5: a message that was recalled is known as long as it would have waited") {
  timer_index index{{}, start};
  index.add(start + 5'000);
  index.add(-(start + 5'000));
  REQUIRE(index.unread() == queue_offset{1});
  index.learn(-(start + 5'000), "orders+K");
  CHECK_FALSE(index.unread());
  CHECK(index.is_recalled("orders+K"));
  CHECK(index.take_due(start + 5'000, 100).size() == 2);
  CHECK(index.is_recalled("orders+K"));
  index.finish();
  CHECK_FALSE(index.is_recalled("orders+K"));
  CHECK(index.mark().first == queue_offset{2});
}

TEST_CASE("timer_index: units of other programs do not say when, so their messages are read") {
  timer_index index{{}, start};
  index.add(0);
  index.add(1'234'567); // the hash of a tag
  index.add(-98'765);
  for (const auto due : {start + 1'000, start + 2'000, std::int64_t{0}}) {
    REQUIRE(index.unread());
    index.learn(due, "");
  }
  CHECK(take(index, start + 60'000) == offsets{0, 1});
  CHECK(index.mark().first == queue_offset{3}); // the last one was damaged
}

TEST_CASE("timer_index: what has expired is passed over") {
  timer_index index{{start, {10}, {5}}, start};
  index.skip_to({8});
  CHECK(index.next() == queue_offset{8});
  index.add(start + 1);
  index.skip_to({20});
  index.add(start + 2);
  CHECK(index.mark().first == queue_offset{8});
  CHECK(take(index, start + 2) == offsets{8, 20});
  CHECK(index.mark().first == queue_offset{21});
}

TEST_CASE("timer_index: a mark is read as it was written, and nothing else") {
  const timer_mark mark{start, {7}, {3}};
  CHECK(read_timer_mark(to_text(mark)) == mark);
  for (const auto* wrong : {"", "1", "1 2", "1 2 3 4", "1 2 -3", "1 2 x", " 1 2 3", "1 2 3 "})
    CHECK_FALSE(read_timer_mark(wrong));
}

TEST_CASE("timer_index: the properties of a mark are optional, and leave its body as released") {
  const timer_mark mark{start, {7}, {3}, {{start + 9, {4}}, {start + 5, {6}}}, start + 20};
  CHECK(to_text(mark) == "1800000000000 7 3");
  CHECK(read_timer_mark(to_text(mark), to_properties(mark)) == mark);
  const timer_mark plain{start, {7}, {3}};
  CHECK(to_properties(plain).empty());
  for (const auto* wrong : {"1", "1 2 3", "1 x", "1 -2"})
    CHECK(read_timer_mark(to_text(mark), std::string{"DELIVERED_EARLIER\x01"} + wrong) == plain);
  CHECK(confined(mark, {5}).earlier
        == std::vector<timer_range>{{start + 9, {4}}, {start + 5, {5}}});
}

TEST_CASE("T4: a mark covers exactly the finished timers, however the clock jumps") {
  for (std::uint32_t seed = 1; seed <= 50; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    const auto any_time = [&] { return start + static_cast<wall_time_ms>(random() % 1'000); };
    std::vector<wall_time_ms> codes;
    std::set<std::int64_t> delivered;
    timer_mark mark;
    for (int master = 0; master < 4; ++master) {
      timer_index index{mark, any_time()};
      while (index.next().value < std::ssize(codes))
        index.add(codes[static_cast<std::size_t>(index.next().value)]);
      for (int round = 0; round < 10; ++round) {
        for (auto count = random() % 5; count > 0; --count)
          index.add(codes.emplace_back(any_time()));
        for (const auto offset : take(index, any_time(), 1'000))
          REQUIRE(delivered.insert(offset).second);
        mark = *read_timer_mark(to_text(index.mark()), to_properties(index.mark()));
        for (std::int64_t at = 0; const auto code : codes) {
          REQUIRE(mark.covers({at}, code) == delivered.contains(at));
          ++at;
        }
      }
    }
  }
}

TEST_CASE("T4: an unmarked delivery stays in doubt after the clock was set back") {
  constexpr wall_time_ms hour = 3'600'000;
  timer_index second{{}, start}; // the first master delivered it at `start`, and crashed
  second.add(start);
  CHECK(take(second, start - 80 * hour).empty());
  timer_index third{second.mark(), start - 30 * hour};
  third.add(start);
  third.add(start + hour);
  const auto due = third.take_due(start + hour, 10);
  REQUIRE(due.size() == 2);
  CHECK(due[0].may_be_there);
  CHECK_FALSE(due[1].may_be_there);
  third.finish();
  CHECK(to_properties(third.mark()).empty());
}

TEST_CASE("timer_index: a clock that keeps going back does not grow the mark without a limit") {
  timer_index index{{}, start};
  index.add(start + 1);
  for (wall_time_ms back = 0; back < 200; ++back) {
    index.add(start - back);
    CHECK(take(index, start - back).size() == 1);
  }
  CHECK(index.mark().earlier.size() == 64);
  CHECK(index.mark().covers({1}, start));
  CHECK_FALSE(index.mark().covers({0}, start + 1));
}

TEST_CASE("timer_index: it knows which timers are finished, also under the next leader") {
  timer_index index{{}, start};
  index.add(start + 1'000);
  index.add(start + 5'000);
  CHECK_FALSE(index.is_finished({0}));
  CHECK(take(index, start + 1'000) == offsets{0});
  CHECK(index.is_finished({0}));
  CHECK_FALSE(index.is_finished({1}));
  CHECK_FALSE(index.is_finished({2})); // it is not known yet
  const timer_index next{index.mark(), start};
  CHECK(next.is_finished({0}));
  CHECK_FALSE(next.is_finished({1}));
}

TEST_CASE("timer_index: a name that was recalled twice is known until the later time") {
  for (const auto& waits : {std::pair{1'000, 5'000}, std::pair{5'000, 1'000}}) {
    timer_index index{{}, start};
    index.add(-(start + waits.first));
    index.add(-(start + waits.second));
    CHECK(index.unread(1) == std::vector{queue_offset{0}});
    CHECK(index.unread(9).size() == 2);
    index.learn(-(start + waits.first), "orders+K");
    index.learn(-(start + waits.second), "orders+K");
    CHECK(take(index, start + 4'999).size() == 1);
    CHECK(index.is_recalled("orders+K"));
    CHECK(take(index, start + 5'000).size() == 1);
    CHECK_FALSE(index.is_recalled("orders+K"));
  }
}

} // namespace timer_index_test
