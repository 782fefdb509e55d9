#include <doctest/doctest.h>

#include "actors/rules/read_selection.hpp"
#include "actors/rules/reset_history.hpp"
#include "messages/codec/group_json.hpp"

namespace cafmq::read_selection_test {

TEST_CASE("read_selection: a group has skipped what it was reset past, until it is reset back") {
  group_settings settings;
  const auto reset = [&](std::int64_t from, std::int64_t to) {
    add_jump(settings.observed, {{{"orders"}, {0}}, {from}, {to}, 1'000, true});
    settings = decode_group_settings(encode_group_settings({"billing"}, settings));
  };
  const auto is_skipped = [&](std::int64_t offset, std::int32_t queue = 0, wall_time_ms at = 900) {
    return exclusion_of(
             {}, {{{{"orders"}, {queue}}, {offset}}, at, {}}, [&](const auto&) { return settings; },
             [](const auto&) { return false; })
           == exclusion::skipped;
  };
  reset(3, 8);
  CHECK_FALSE(is_skipped(2));
  CHECK(is_skipped(3));
  CHECK(is_skipped(7));
  CHECK_FALSE(is_skipped(8));
  CHECK_FALSE(is_skipped(5, 1));
  CHECK_FALSE(is_skipped(5, 0, 1'001)); // the topic was created again
  reset(9, 5);
  CHECK(is_skipped(4));
  CHECK_FALSE(is_skipped(5));
  for (std::int64_t offset = 10; offset < 600; offset += 2)
    reset(offset, offset + 1);
  CHECK(settings.observed.skipped.size() == 256);
  CHECK(is_skipped(598));
}

} // namespace cafmq::read_selection_test
