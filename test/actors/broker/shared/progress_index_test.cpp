#include <doctest/doctest.h>
#include <string>

#include "actors/broker/shared/progress_index.hpp"
#include "messages/group_progress.hpp"

namespace cafmq::progress_index_test {

TEST_CASE("progress_index: a copy keeps its state, and shares the unchanged groups") {
  const local_queue orders{{"orders"}, {0}}, bills{{"bills"}, {0}};
  progress_index index;
  for (int i = 0; i < 600; ++i)
    index.set({{std::to_string(i)}, {{orders, {i}}}});
  const auto before = index;
  index.erase({"1"});
  index.set({{"2"}, {{bills, {0}}}, {}, {{bills, 0, 0, {1}, {open_message{{0}}}}}});
  CHECK(before.size() == 600);
  CHECK(before.readers_of(orders.topic).size() == 600);
  CHECK(before.find("2")->offsets.at(0).offset.value == 2);
  CHECK(before.popped_topics().empty());
  CHECK(index.size() == 599);
  CHECK(index.find("1") == nullptr);
  CHECK(index.find("3") == before.find("3"));
  CHECK(index.readers_of(orders.topic).size() == 598);
  CHECK(index.poppers_of(bills.topic).at(0) == index.find("2"));
  index.set({{"2"}, {{bills, {1}}}, {}, {{bills, 0, 0, {1}}}});
  CHECK(index.popped_topics().empty());
}

} // namespace cafmq::progress_index_test
