#include <doctest/doctest.h>

#include "actors/broker/metadata_store/metadata_tables.hpp"

namespace cafmq::metadata_tables_test::metadata_tables_test {
namespace {

topic_config topic(std::string name) {
  topic_config result;
  result.topic = {std::move(name)};
  return result;
}

/// True when the offsets have to be saved.
bool set_topics(metadata_tables& tables, const save_topics& all) {
  tables.apply(tables.changes_to(all));
  return tables.take_offsets_to_save();
}

void add_group(metadata_tables& tables, const group_name& group, wall_time_ms now) {
  auto changes = tables.next_group_changes(now);
  changes.changed.try_emplace(group);
  tables.apply(changes);
}

save_offsets offset(std::string group, std::string name, std::int32_t id, std::int64_t value) {
  return {{std::move(group)}, {{{{std::move(name)}, {id}}, {value}}}};
}

TEST_CASE("metadata_tables: offsets are merged, the last writer wins, lower values too") {
  metadata_tables tables;
  CHECK(tables.set_offsets(offset("g", "b", 1, 7)));
  CHECK(tables.set_offsets(offset("g", "a", 0, 5)));
  CHECK_FALSE(tables.set_offsets(offset("g", "a", 0, 5)));
  CHECK(tables.set_offsets(offset("g", "a", 0, 3)));
  CHECK(tables.set_offsets(offset("other", "a", 0, 9)));
  CHECK_FALSE(tables.set_offsets({{"g"}, {{{{"a"}, {0}}, no_offset}}}));
  CHECK(tables.offsets_of({"g"})
        == std::vector<queue_position>{{{{"a"}, {0}}, {3}}, {{{"b"}, {1}}, {7}}});
  CHECK(tables.offsets_of({"nobody"}).empty());
}

TEST_CASE("metadata_tables: what is written is read again") {
  metadata_tables tables;
  set_topics(tables, {{3, 4}, {topic("orders")}});
  tables.set_offsets(offset("g", "orders", 2, 17));
  add_group(tables, {"g"}, 5);
  metadata_tables again{*read_topics_json(tables.topics_text()),
                        *read_offsets_json(tables.offsets_text(6)),
                        *read_groups_json(tables.groups_text())};
  CHECK(again.topics() == tables.topics());
  CHECK(again.topics_version() == data_version{3, 4});
  CHECK(again.offsets_of({"g"}) == tables.offsets_of({"g"}));
  CHECK(again.groups().count({"g"}) == 1);
}

TEST_CASE("metadata_tables: a topic that goes takes its offsets along, an unknown one does not") {
  metadata_tables tables;
  tables.set_offsets(offset("g", "orders", 0, 5));
  tables.set_offsets(offset("g", "bills", 0, 6));
  // A lost topics.json must not cost offsets: neither topic is known yet.
  CHECK_FALSE(set_topics(tables, {{1, 0}, {topic("orders")}}));
  CHECK(tables.offsets_of({"g"}).size() == 2);
  CHECK(set_topics(tables, {{2, 0}, {}}));
  CHECK(tables.offsets_of({"g"}) == std::vector<queue_position>{{{{"bills"}, {0}}, {6}}});
}

topic_config made(std::string name, wall_time_ms created) {
  auto result = topic(std::move(name));
  result.created = created;
  return result;
}

/// As a start finds them.
metadata_tables read_again(metadata_tables& tables, const save_topics& topics) {
  topics_document document{topics.version, {}, {}};
  for (const auto& one : topics.topics)
    document.topics.emplace(one.topic, one);
  return {document, *read_offsets_json(tables.offsets_text(6)),
          *read_groups_json(tables.groups_text())};
}

log_past second_epoch() {
  return {[] { return std::int64_t{2}; },
          [](const local_queue& queue, std::int64_t) { return queue_offset{queue.id.value}; },
          [](const local_queue&) { return queue_offset{10}; }};
}

TEST_CASE("C1 metadata_tables: a start sets offsets back that count what the log has lost") {
  const save_topics topics{{1, 0}, {topic("orders")}};
  metadata_tables tables;
  set_topics(tables, topics);
  tables.settle({[] { return std::int64_t{1}; }});
  tables.set_offsets(offset("g", "orders", 3, 5));
  tables.set_offsets(offset("g", "orders", 7, 5));
  auto again = read_again(tables, topics);
  CHECK(again.settle(second_epoch()) == 1);
  CHECK(again.offsets_of({"g"})
        == std::vector<queue_position>{{{{"orders"}, {3}}, {3}, {0, 2}},
                                       {{{"orders"}, {7}}, {5}, {0, 2}}});
  auto once_more = read_again(again, topics); // a clean restart: the epoch is the same
  CHECK(once_more.settle(second_epoch()) == 0);
}

TEST_CASE("C1 metadata_tables: an offset beyond its queue is set back, whoever wrote the file") {
  const save_topics topics{{1, 0}, {topic("orders")}};
  metadata_tables tables;
  set_topics(tables, topics);
  tables.set_offsets(offset("g", "orders", 0, 11));
  auto again = read_again(tables, topics);
  CHECK(again.settle(second_epoch()) == 1);
  CHECK(again.offsets_of({"g"}).front().offset == queue_offset{10});
}

TEST_CASE("metadata_tables: offsets of a topic that was made again are not those of the new one") {
  metadata_tables tables;
  set_topics(tables, {{1, 0}, {made("orders", 100), made("bills", 100)}});
  tables.set_offsets(offset("g", "orders", 0, 5));
  tables.set_offsets(offset("g", "bills", 0, 5));
  SUBCASE("while the broker runs") {
    CHECK(set_topics(tables, {{2, 0}, {made("orders", 200), made("bills", 100)}}));
    CHECK(tables.offsets_of({"g"}).size() == 1);
    // Of a member that was at work in the former one.
    CHECK_FALSE(tables.set_offsets({{"g"}, {{{{"orders"}, {0}}, {6}, {100, 0}}}}));
    CHECK(tables.set_offsets({{"g"}, {{{{"orders"}, {0}}, {1}, {200, 0}}}}));
  }
  SUBCASE("when it died between the two files") {
    auto again = read_again(tables, {{2, 0}, {made("orders", 200), made("bills", 100)}});
    CHECK(again.settle({}) == 1);
    CHECK(again.offsets_of({"g"}).front().queue.topic == topic_name{"bills"});
  }
  SUBCASE("when it died before the topic was there again") {
    auto again = read_again(tables, {{2, 0}, {made("bills", 100)}});
    CHECK(again.settle({}) == 1);
  }
}

TEST_CASE("metadata_tables: offsets in a topic are forgotten for one group, or for all") {
  metadata_tables tables;
  tables.set_offsets(offset("g", "orders", 0, 5));
  tables.set_offsets(offset("g", "bills", 0, 6));
  tables.set_offsets(offset("h", "orders", 0, 7));
  CHECK_FALSE(tables.forget({{"orders"}, {"nobody"}}));
  CHECK(tables.forget({{"orders"}, {"g"}}));
  CHECK_FALSE(tables.forget({{"orders"}, {"g"}}));
  CHECK(tables.offsets_of({"g"}) == std::vector<queue_position>{{{{"bills"}, {0}}, {6}}});
  CHECK(tables.offsets_of({"h"}).size() == 1);
  CHECK(tables.forget({{"orders"}, {}}));
  CHECK(tables.offsets_of({"h"}).empty());
  CHECK_FALSE(tables.forget({{"orders"}, {}}));
}

local_queue queue(std::int32_t id) { return {{"orders"}, {id}}; }

group_progress progress(std::vector<std::int64_t> offsets, std::vector<queue_owner> owners = {}) {
  group_progress result{{"g"}, {}, std::move(owners)};
  for (std::size_t id = 0; id < offsets.size(); ++id)
    result.offsets.push_back({queue(static_cast<std::int32_t>(id)), {offsets[id]}});
  return result;
}

TEST_CASE("metadata_tables: who has which queue is kept until nobody has one") {
  metadata_tables tables;
  const queue_owner owner{queue(0), {"c"}, true};
  CHECK(tables.set_owners({{"g"}, {owner}}));
  CHECK_FALSE(tables.set_owners({{"g"}, {owner}}));
  CHECK(tables.progress_of({"g"}).owners == std::vector{owner});
  CHECK(tables.known_groups() == std::vector<group_name>{{"g"}});
  CHECK(tables.set_owners({{"g"}, {}}));
  CHECK_FALSE(tables.set_owners({{"g"}, {}}));
  CHECK(tables.known_groups().empty());
}

TEST_CASE("M5 metadata_tables: what the master has takes the place of everything") {
  metadata_tables master;
  set_topics(master, {{3, 4}, {made("orders", 100)}});
  add_group(master, {"g"}, 5);
  master.set_offsets(offset("g", "orders", 0, 5));
  master.set_owners({{"g"}, {{queue(0), {"c"}, false}}});
  metadata_tables slave;
  set_topics(slave, {{9, 9}, {made("orders", 50), made("bills", 50)}});
  add_group(slave, {"g"}, 1);
  add_group(slave, {"gone"}, 1);
  slave.set_offsets(offset("g", "orders", 1, 70));
  slave.set_offsets(offset("g", "bills", 0, 8));
  slave.set_offsets(offset("gone", "bills", 0, 9));
  CHECK(slave.take_topics(*read_topics_json(master.topics_text())));
  slave.take_groups(*read_groups_json(master.groups_text()));
  CHECK(slave.take_progress(master.progress_of({"g"})));
  CHECK_FALSE(slave.take_progress(master.progress_of({"g"})));
  CHECK(slave.topics_text() == master.topics_text());
  CHECK(slave.groups_text() == master.groups_text());
  CHECK(slave.known_groups() == master.known_groups());
  CHECK(slave.progress_of({"g"}) == master.progress_of({"g"}));
}

TEST_CASE("M7 metadata_tables: what a group has done elsewhere counts if it is newer or higher") {
  metadata_tables tables;
  set_topics(tables, {{1, 0}, {made("orders", 100)}});
  tables.take_progress(progress({5, 5, 5}, {{queue(0), {"here"}, false}}));
  const std::vector<queue_owner> theirs{{queue(1), {"there"}, false}};
  auto offsets = [&] {
    std::vector<std::int64_t> result;
    for (const auto& position : tables.offsets_of({"g"}))
      result.push_back(position.offset.value);
    return result;
  };
  SUBCASE("newer: its owners, but never a lower offset") {
    CHECK(tables.merge({{progress({3, 7}, theirs)}, true}, {}).size() == 1);
    CHECK(offsets() == std::vector<std::int64_t>{5, 7, 5});
    CHECK(tables.progress_of({"g"}).owners == theirs);
  }
  SUBCASE("not newer: the higher one") {
    CHECK(tables.merge({{progress({3, 7}, theirs)}, false}, {}).size() == 1);
    CHECK(offsets() == std::vector<std::int64_t>{5, 7, 5});
    CHECK(tables.progress_of({"g"}).owners.front().client == client_id{"here"});
    CHECK(tables.merge({{progress({3, 7}, theirs)}, false}, {}).empty());
  }
  SUBCASE("in an earlier life of the topic: not at all") {
    auto late = progress({9});
    late.offsets.front().history.topic_created = 50;
    CHECK(tables.merge({{late}, false}, {}).empty());
  }
  SUBCASE("in an earlier epoch of the log: as far as it is still true") {
    auto late = progress({9, 9, 9, 9});
    for (auto& position : late.offsets)
      position.history.log_epoch = 1;
    tables.take_progress(progress({}));
    tables.merge({{late}, true}, second_epoch()); // rewritten from the queue's number on
    CHECK(offsets() == std::vector<std::int64_t>{0, 1, 2, 3});
  }
  SUBCASE("a popped message that is finished on either replica stays finished") {
    tables.set_popped({{"g"}, {{queue(0), 1, 1, {9}, {{{5}, 1}, {{6}, 1}, {{8}, 1}}}}});
    auto stale = progress({2});
    stale.popped = {{queue(0), 1, 2, {7}, {{{2}, 1}, {{6}, 2}}}};
    tables.merge({{stale}, true}, {});
    CHECK(tables.progress_of({"g"}).popped
          == std::vector<pop_progress>{{queue(0), 1, 2, {9}, {{{6}, 2}, {{8}, 1}}}});
  }
  SUBCASE("not newer: pops that are ahead, as of an acting slave that has restarted") {
    const std::vector<pop_progress> mine{{queue(0), 1, 1, {7}, {{{5}, 2}, {{6}, 1}}}};
    tables.set_popped({{"g"}, mine});
    auto other = progress({5});
    other.popped = {{queue(0), 1, 0, {6}, {{{5}, 1}}}};
    tables.merge({{other}, false}, {});
    CHECK(tables.progress_of({"g"}).popped == mine);
    other.popped = {{queue(0), 1, 2, {9}, {{{5}, 3}, {{8}, 1}}}};
    tables.merge({{other}, false}, {});
    CHECK(tables.progress_of({"g"}).popped == other.popped);
  }
  SUBCASE("a group that is not known here") {
    auto unknown = progress({4}, theirs);
    unknown.group = {"h"};
    CHECK(tables.merge({{unknown}, false}, {}) == std::vector<group_name>{{"h"}});
    CHECK(tables.progress_of({"h"}).owners == theirs);
  }
}

TEST_CASE("metadata_tables: a topic table that is older than a topic does not drop its offsets") {
  metadata_tables tables;
  set_topics(tables, {{2, 200}, {made("bills", 100), made("orders", 200)}});
  tables.set_offsets(offset("g", "orders", 0, 5));
  for (const wall_time_ms written : {100, 300}) {
    auto again = read_again(tables, {{1, written}, {made("bills", 100)}});
    again.settle({});
    again.settle({}); // once more when the broker becomes the master
    CHECK(again.offsets_of({"g"}).size() == (written < 200 ? 1 : 0));
  }
}

} // namespace
} // namespace cafmq::metadata_tables_test::metadata_tables_test
