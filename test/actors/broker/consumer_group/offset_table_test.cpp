#include <doctest/doctest.h>

#include "actors/broker/consumer_group/offset_table.hpp"

namespace cafmq::offset_table_test::offset_table_test {
namespace {

using outcome = offset_table::outcome;

const local_queue first{{"orders"}, {0}};
const local_queue second{{"orders"}, {1}};

TEST_CASE("offset_table: the last writer wins, lower offsets too") {
  offset_table offsets;
  CHECK(offsets.find(first).offset == no_offset);
  offsets.commit({first, {10}});
  offsets.commit({first, {7}});
  CHECK(offsets.find(first).offset == queue_offset{7});
  CHECK(offsets.find(second).offset == no_offset);
}

TEST_CASE("offset_table: changes are told once, with their newest value") {
  offset_table offsets;
  offsets.commit({second, {1}});
  offsets.commit({first, {10}});
  offsets.commit({first, {12}});
  CHECK(offsets.has_changes());
  CHECK(offsets.take_changes() == std::vector<queue_position>{{first, {12}}, {second, {1}}});
  CHECK_FALSE(offsets.has_changes());
  offsets.commit({first, {12}}); // nothing new
  CHECK_FALSE(offsets.has_changes());
}

TEST_CASE("offset_table: stored offsets are no changes") {
  offset_table offsets{{{first, {5}}, {second, {0}}}};
  CHECK(offsets.find(first).offset == queue_offset{5});
  CHECK(offsets.find(second).offset == queue_offset{0});
  CHECK_FALSE(offsets.has_changes());
}

TEST_CASE("offset_table: a negative offset says nothing") {
  offset_table offsets{{{first, {5}}}};
  offsets.commit({first, no_offset});
  offsets.commit({second, no_offset});
  CHECK(offsets.find(first).offset == queue_offset{5});
  CHECK(offsets.all().size() == 1);
}

TEST_CASE("offset_table: a topic is forgotten, with those changes in it that were not told yet") {
  const local_queue other{{"bills"}, {0}};
  offset_table offsets{{{first, {5}}, {other, {6}}}};
  offsets.commit({second, {1}});
  CHECK(offsets.forget({"orders"}));
  CHECK(offsets.find(first).offset == no_offset);
  CHECK(offsets.find(other).offset == queue_offset{6});
  CHECK_FALSE(offsets.has_changes());
  CHECK_FALSE(offsets.forget({"orders"}));
}

/// The log is in its third epoch. In `first`, messages from 5 on were lost since the second.
log_past crashed_log() {
  return {[] { return std::int64_t{3}; },
          [](const local_queue&, std::int64_t then) { return queue_offset{then == 2 ? 5 : 2}; },
          [](const local_queue&) { return queue_offset{8}; }};
}

TEST_CASE(
  "C1 offset_table: an offset from before the log lost its end counts as far as it is true") {
  offset_table offsets{{{first, {9}, {0, 2}}}, crashed_log()};
  CHECK(offsets.find(first) == offset_table::progress{{5}, {0, 3}});
  CHECK(offsets.commit({first, {7}, {0, 3}}) == outcome::kept);
  CHECK(offsets.commit({first, {9}, {0, 2}}) == outcome::set_back); // a member that knows nothing
  CHECK(offsets.find(first).offset == queue_offset{7});             // sets nobody back
  CHECK(offsets.commit({second, {4}, {0, 2}}) == outcome::kept); // nothing that it counts was lost
  CHECK(offsets.commit({second, {9}, {0, 1}}) == outcome::set_back);
  CHECK(offsets.find(second).offset == queue_offset{4});
}

TEST_CASE("C1 offset_table: a copy that is shorter than its master's log sets nobody back") {
  auto past = crashed_log();
  bool is_copy = true;
  past.is_copy = [&] { return is_copy; };
  offset_table offsets{{{first, {9}, {0, 3}}}, past};
  CHECK(offsets.find(first).offset == queue_offset{9});
  CHECK(offsets.commit({first, {12}, {0, 4}}) == outcome::kept); // of an epoch that is not copied
  CHECK(offsets.find(first) == offset_table::progress{{12}, {0, 4}});
  CHECK(offsets.commit({second, {9}, {0, 2}}) == outcome::set_back);
  is_copy = false; // it leads now
  CHECK(offsets.commit({first, {12}, {0, 3}}) == outcome::set_back);
  CHECK(offsets.find(first).offset == queue_offset{8});
}

TEST_CASE("M6 offset_table: the progress at another member is merged by rule") {
  offset_table offsets{{{first, {5}}}};
  CHECK_FALSE(offsets.merge({first, {4}}, offset_table::precedence::higher));
  CHECK(offsets.merge({first, {6}}, offset_table::precedence::higher));
  CHECK(offsets.merge({first, {4}}, offset_table::precedence::theirs));
  CHECK(offsets.merge({second, {1}}, offset_table::precedence::higher));
  CHECK(offsets.find(first).offset == queue_offset{4});
  CHECK(offsets.take_changes().size() == 2);
}

TEST_CASE("C5 offset_table: no offset is beyond the queue") {
  offset_table offsets{{{first, {9}}}, crashed_log()};
  CHECK(offsets.find(first).offset == queue_offset{8});
  CHECK(offsets.commit({second, {100}}) == outcome::set_back);
  CHECK(offsets.find(second).offset == queue_offset{8});
}

TEST_CASE("offset_table: it keeps so many queues and no more") {
  offset_table offsets;
  for (std::int32_t i = 0; i < static_cast<std::int32_t>(offset_table::queues_max); ++i)
    offsets.commit({{{""}, {i}}, {1}});
  CHECK(offsets.commit({first, {1}}) == outcome::no_room);
  CHECK(offsets.commit({{{""}, {0}}, {2}}) == outcome::kept); // known ones go on
}

} // namespace
} // namespace cafmq::offset_table_test::offset_table_test
