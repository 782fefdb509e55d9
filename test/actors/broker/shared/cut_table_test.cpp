#include <doctest/doctest.h>

#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/broker/shared/cut_table.hpp"

namespace cafmq::cut_table_test {

TEST_CASE("cut_table: it is bounded, and forgets deleted groups and topics") {
  const local_queue queue{{"orders"}, {0}};
  cut_table logged;
  for (std::int64_t epoch = 1; epoch < 300; ++epoch)
    logged.apply({{{epoch, 0}}, {{{"g"}, queue, {std::to_string(epoch)}}, {{"h"}, queue, {"a"}}}});
  CHECK(logged.cuts().size() == cut_table::cuts_max);
  logged.forget(group_name{"h"});
  CHECK(logged.snapshot().readers.size() == 1);
  logged.forget(queue.topic);
  CHECK(logged.snapshot().readers.empty());
}

TEST_CASE("cut_table: each deletion of a topic removes its readers in all groups, and no others") {
  const local_queue queue{{"orders"}, {0}};
  const cut_changes kept{
    {},
    {{{"g"}, {{"bills"}, {0}}, {"a"}}, {{"h"}, {queue.topic, membership_queue}, {"a"}, true, 1}}};
  cut_table logged;
  logged.apply(kept);
  for (int round = 0; round < 2; ++round) {
    REQUIRE(logged.apply({{}, {{{"g"}, queue, {"a"}}, {{"h"}, queue, {"a"}, true}}}));
    logged.forget(queue.topic);
    CHECK((logged.snapshot() == kept));
  }
  CHECK((logged.members() == std::vector{kept.readers[1]}));
  CHECK((logged.members_of(queue.topic) == logged.members()));
  CHECK(logged.members_of({"bills"}).empty());
  logged.forget(group_name{"h"});
  CHECK(logged.members().empty());
  CHECK(logged.members_of(queue.topic).empty());
}

} // namespace cafmq::cut_table_test
