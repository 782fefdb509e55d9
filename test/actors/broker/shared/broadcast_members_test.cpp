#include <doctest/doctest.h>

#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/broker/shared/cut_table.hpp"

namespace cafmq::broadcast_members_test {

TEST_CASE("broadcast_members: only a generated id replaces an offline member of its host") {
  cut_table table;
  const auto members = [&] { return broadcast_members_in(table.snapshot()); };
  const auto join = [&](const char* client, const std::vector<client_id>& running,
                        const char* topic) {
    table.apply(changes_after_join(members(), {{"caches"}, {client}, {{topic}}, running}));
    return members().topics.size();
  };
  CHECK(join("h@1#1", {}, "orders") == 1);
  CHECK(join("h@2#2", {}, "orders") == 1);
  CHECK(join("h@3#3", {client_id{"h@2#2"}}, "orders") == 2);
  CHECK(join("other@4#4", {}, "orders") == 3);
  CHECK(join("h@DEFAULT", {}, "orders") == 4);
  CHECK(join("h@DEFAULT", {}, "prices") == 4);
  table.forget(topic_name{"prices"});
  CHECK(members().topics.at({"h@DEFAULT"}) == std::set{topic_name{"prices"}});
}

TEST_CASE("broadcast_members: an offline member needs again what it had only pulled") {
  const local_queue queue{{"orders"}, {0}};
  queue_bounds bounds;
  bounds.min = {2};
  const broadcast_position member{.pulled = {{queue, {7}}}, .has_only_pulls = true};
  CHECK(member.needed_from(queue, bounds, true).value == 7);
  CHECK(member.needed_from(queue, bounds, false).value == 2);
}

} // namespace cafmq::broadcast_members_test
