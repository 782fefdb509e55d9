#include <doctest/doctest.h>

#include "actors/broker/shared/broadcast_members.hpp"
#include "actors/broker/shared/cut_table.hpp"

namespace cafmq::broadcast_members_test {

TEST_CASE("broadcast_members: only a generated id replaces an offline member of its host") {
  cut_table table;
  const auto members = [&] { return broadcast_members_in(table.snapshot()); };
  const auto join = [&](const char* client, const std::vector<client_id>& running,
                        const char* topic) {
    const auto known = broadcast_members_in(table.rows_for_join({"caches"}, {client}));
    table.apply(changes_after_join(known, {{"caches"}, {client}, {{topic}}, running}));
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

TEST_CASE("broadcast_members: a join reads only its host's members and the slowest offsets") {
  const group_name group{"caches"};
  const local_queue queue{{"prices"}, {3}};
  cut_changes rows{.readers = {slowest_member_row(group, queue, {7})}};
  for (const char* client : {"g@1#1", "h", "h2@1#1", "h@1#1", "h@2#2", "h@DEFAULT", "i@1#1"})
    for (const char* topic : {"orders", "prices"})
      for (const auto id : {membership_queue, served_member_queue, queue.id})
        rows.readers.push_back({group, {{topic}, id}, {client}, true, 1});
  cut_table table;
  table.apply(rows);
  const auto read = [&](const char* client) {
    const auto known = broadcast_members_in(table.rows_for_join(group, {client}));
    CHECK(known.slowest == std::map<local_queue, queue_offset>{{queue, {7}}});
    std::string clients;
    for (const auto& [id, topics] : known.topics) {
      CHECK(topics.size() == 2);
      clients.append(id.value).append(" ");
    }
    return clients;
  };
  CHECK(read("h@9#9") == "h@1#1 h@2#2 ");
  CHECK(read("h@DEFAULT") == "h@DEFAULT ");
  CHECK(read("h") == "h ");
  CHECK(read("new").empty());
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
