#include <doctest/doctest.h>
#include <functional>
#include <random>

#include "actors/rules/selection_index.hpp"

namespace cafmq::selection_index_test {

using condition = std::function<bool(std::int64_t)>;

std::vector<queue_offset> matches(const offset_span& span, const condition& selects) {
  std::vector<queue_offset> found;
  for (auto offset = span.from.value; offset < span.end.value; ++offset)
    if (selects(offset)) found.push_back({offset});
  return found;
}

/// Returns the number of offsets that it has read.
std::int64_t scan_all(selection_index& index, const condition& selects) {
  std::int64_t read = 0;
  for (auto spans = index.missing(64); !spans.empty(); spans = index.missing(64))
    for (const auto& span : spans) {
      index.learn(span, matches(span, selects));
      read += span.size();
    }
  return read;
}

TEST_CASE("selection_index: it is exact for any small backlog, and bounds any large one") {
  std::mt19937 random{7};
  const auto below = [&](std::uint32_t end) { return static_cast<std::int64_t>(random() % end); };
  const condition selects = [](std::int64_t offset) { return offset * offset % 37 < 9; };
  selection_index index{{8, 8}};
  for (int round = 0; round < 3'000; ++round) {
    const queue_offset from{below(60)}, cut = from + below(50), end = cut + below(50);
    index.focus({{below(60)}, {100}}, {60});
    const auto late = index.missing(16);
    index.focus({from, end}, cut);
    for (const auto& span : late)
      index.learn(span, matches(span, selects));
    scan_all(index, selects);
    for (const auto& span : {offset_span{from, cut}, offset_span{cut, end}}) {
      const auto truth = matches(span, selects);
      const auto counted = index.count(span);
      REQUIRE(counted.at_most >= std::ssize(truth));
      REQUIRE((counted.is_exact || end - from > 64));
      if (!counted.is_exact) continue;
      REQUIRE(counted.messages == std::ssize(truth));
      REQUIRE(counted.first.value_or(no_offset) == (truth.empty() ? no_offset : truth.front()));
    }
  }
}

TEST_CASE("selection_index: a repeated count reads only new messages and one block") {
  const condition selects = [](std::int64_t offset) { return offset % 2 == 0; };
  selection_index index{{100, 1'000}};
  index.focus({{0}, {10'050}}, {0});
  CHECK(scan_all(index, selects) == 10'050);
  index.focus({{30}, {10'060}}, {40});
  CHECK(scan_all(index, selects) == 10);
  index.focus({{5'020}, {10'060}}, {5'020});
  CHECK(scan_all(index, selects) == 80);
}

TEST_CASE("selection_index: an estimate covers the whole backlog") {
  const offset_span all{{0}, {90'000}};
  selection_index index{{128, 128}};
  index.focus(all, {0});
  CHECK(index.count(all).messages == 90'000);
  CHECK(scan_all(index, [](std::int64_t offset) { return offset >= 70'000; }) < 17'000);
  CHECK_FALSE(index.count(all).is_exact);
  CHECK(std::abs(index.count(all).messages - 20'000) < 1'000);
}

TEST_CASE("selection_index: what cannot be read is estimated, and is not asked for again") {
  const offset_span all{{0}, {20}};
  selection_index index{{10, 10}};
  index.focus(all, {0});
  index.learn({{0}, {10}}, std::nullopt);
  index.learn({{10}, {20}}, std::vector<queue_offset>{{11}, {12}});
  CHECK(index.missing(100).empty());
  CHECK(index.count(all).messages == 4);
  CHECK(index.count(all).at_most == 12);
}

} // namespace cafmq::selection_index_test
