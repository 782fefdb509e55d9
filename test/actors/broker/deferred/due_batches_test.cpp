#include <doctest/doctest.h>
#include <string>

#include "actors/broker/deferred/due_batches.hpp"

namespace cafmq::test::due_batches_test {
namespace {

due_message due(std::int32_t queue, std::string_view draft) {
  return {{{"orders"}, {queue}}, {draft.begin(), draft.end()}};
}

/// Each batch as "queue:count:drafts ".
std::string text_of(const std::vector<due_batch>& batches) {
  std::string text;
  for (const auto& one : batches)
    text += std::to_string(one.to.id.value) + ":" + std::to_string(one.count) + ":"
            + std::string{one.drafts.begin(), one.drafts.end()} + " ";
  return text;
}

TEST_CASE("due_batches: the messages of a queue share a batch up to its size, in order") {
  due_batches all{4};
  for (const auto& one : {due(0, "aa"), due(1, "b"), due(0, "cc"), due(0, "d"), due(1, "e")})
    all.add(one, false);
  CHECK(all.bytes() == 7);
  CHECK(text_of(all.take()) == "0:2:aacc 1:2:be 0:1:d ");
  CHECK(all.bytes() == 0);
  CHECK(all.take().empty());
}

TEST_CASE("due_batches: a message that may have been delivered shares no batch") {
  due_batches all{100};
  all.add(due(0, "a"), false);
  all.add(due(0, "b"), true, {70});
  all.add(due(0, "c"), false);
  const auto batches = all.take();
  REQUIRE(text_of(batches) == "0:1:a 0:1:b 0:1:c ");
  CHECK(batches[1].may_be_there);
  CHECK(batches[1].not_before.value == 70);
}

} // namespace
} // namespace cafmq::test::due_batches_test
