#include <doctest/doctest.h>
#include <random>
#include <set>

#include "actors/broker/metadata_store/metadata_history.hpp"
#include "actors/broker/metadata_store/metadata_replay.hpp"

namespace cafmq::metadata_history_test {

using file = checkpoint_files::file;

/// A replica whose log has a record every 1,000 bytes.
struct replica {
  std::vector<std::string> records;
  std::set<std::int64_t> corrupt;            ///< offsets
  std::optional<log_position> corrupt_bytes; ///< of another topic
  metadata_tables tables;
  metadata_history history;

  explicit replica(std::size_t record_bytes_max = 4'096) : history(log(record_bytes_max)) {}

  metadata_log log(std::size_t record_bytes_max = 4'096) {
    return {
      [this] { return queue_offset{std::ssize(records)}; },
      [this](queue_offset at) -> std::optional<metadata_log::record> {
        if (at.value >= std::ssize(records) || corrupt.contains(at.value)) return {};
        return {{{at.value * 1'000}, records[static_cast<std::size_t>(at.value)]}};
      },
      [this](log_position from) { return corrupt_bytes >= from ? corrupt_bytes : std::nullopt; },
      [] { return true; }, record_bytes_max};
  }

  void lead() {
    history.take_over(tables);
    history.set_leading(true);
  }
  void change(const metadata_entry& entry) {
    if (tables.apply(entry)) history.note(entry);
  }
  /// Returns the bytes that it has appended.
  std::size_t append(bool is_written = true) {
    if (!history.is_append_due()) return 0;
    const auto next = history.begin_append(tables, {});
    if (is_written) records.insert(records.end(), next.bodies.begin(), next.bodies.end());
    return history.end_append(next, is_written);
  }
  void commit(std::int64_t offset, const std::string& group = "g") {
    change(save_offsets{{group}, {{{{"orders"}, {0}}, {offset}}}});
    append();
  }
  void add_topic(const std::string& name) {
    topic_config topic;
    topic.topic.value = name;
    change(topic_changes{{tables.topics_version().counter + 1, 0}, {topic}});
    append();
  }
  void follow(replica& master) {
    history.set_leading(false);
    master.history.require_replay();
    history.follow(master.history.valid_snapshot());
    master.append();
  }
  void copy(const replica& master, std::size_t count = SIZE_MAX) {
    records = master.records;
    records.resize(std::min(count, records.size()));
    history.catch_up(tables);
  }

  /// As after a crash, with these files.
  void restart(const metadata_tables& stored, const std::optional<log_mark>& mark) {
    checkpoint_files files;
    for (const auto which : checkpoint_files::all)
      files.note_stored(which, mark ? with_mark("{}", *mark) : "{}");
    tables = stored;
    history = metadata_history{log()};
    history.open(tables, files);
  }

  std::int64_t committed() const { return tables.offsets_of({"g"}).at(0).offset.value; }
  std::string state() const { return encode_metadata_change(tables.snapshot()); }
};

save_popped random_pops(std::mt19937& random, const group_name& group) {
  save_popped all{group, {}};
  for (std::int32_t queue = 0; queue < 3; ++queue) {
    if (random() % 4 == 0) continue;
    auto& one = all.popped.emplace_back(pop_progress{{{"orders"}, {queue}}, 1, 0, {10}});
    for (std::int64_t offset = 0; offset < 10; ++offset)
      if (random() % 2 == 0)
        one.open.push_back({{offset}, static_cast<std::int32_t>(random() % 2), 0, 0});
  }
  return all;
}

void change_at_random(replica& master, std::mt19937& random) {
  const group_name group{"g" + std::to_string(random() % 3)};
  const topic_name topic{random() % 2 == 0 ? "orders" : "bills"};
  const data_version version{static_cast<std::int64_t>(random() % 100), 0};
  switch (random() % 8) {
    case 0: return master.change(topic_changes{version, {{.topic = topic, .attributes = {}}}});
    case 1: return master.change(topic_changes{version, {}, {topic}});
    case 2: return master.change(group_changes{version, {{group, {}}}});
    case 3: return master.change(group_changes{version, {}, {group}});
    case 4: return master.change(save_owners{group, {{{topic, {0}}, {"c"}, random() % 2 == 0}}});
    case 5: return master.change(save_offsets{group, {{{topic, {0}}, {version.counter}}}});
    default:
      const auto wanted = random_pops(random, group);
      master.change(master.tables.changes_to(wanted, 0));
      REQUIRE(master.tables.progress_of(group).popped == wanted.popped);
  }
}

TEST_CASE("metadata_history: a slave reports only what a snapshot changes") {
  replica master, slave;
  master.lead();
  for (const auto* name : {"kept", "removed"})
    master.add_topic(name);
  master.change(group_changes{{1, 0}, {{{"kept"}, {}}, {{"removed"}, {}}}});
  slave.follow(master);
  slave.records = master.records;
  CHECK_FALSE(slave.history.catch_up(slave.tables).lists_definitions);

  master.history.note_unlogged();
  const metadata_change changes{
    topic_changes{{9, 0}, {{.topic = {"new"}, .attributes = {}}}, {{"removed"}}},
    group_changes{{2, 0}, {{{"new"}, {}}}, {{"removed"}}}};
  for (const auto& one : changes)
    master.change(one);
  master.append();
  slave.records = master.records;
  const auto done = slave.history.catch_up(slave.tables);
  CHECK(done.is_replayed);
  CHECK(done.lists_definitions);
  CHECK(encode_metadata_change(done.entries) == encode_metadata_change(changes));
}

TEST_CASE("D28 metadata_history: through any failovers, a replica has the tables of its log") {
  for (std::uint32_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    replica a{100}, b{100};
    auto *master = &a, *slave = &b;
    master->lead();
    slave->follow(*master);
    slave->copy(*master);
    for (int step = 0; step < 60; ++step) {
      change_at_random(*master, random);
      master->append(random() % 8 != 0); // the disk is full now and then
      slave->copy(*master, slave->records.size() + random() % 4);
      if (random() % 12 != 0) continue;
      std::swap(master, slave);
      master->lead();
      const auto logged = replay(master->log(), {});
      REQUIRE(logged);
      REQUIRE(master->state() == encode_metadata_change(logged->tables.snapshot()));
      slave->follow(*master);
      slave->copy(*master);
      REQUIRE(slave->state() == master->state());
    }
    master->append();
    slave->copy(*master);
    CHECK(slave->state() == master->state());
  }
}

TEST_CASE("D28 metadata_history: a change costs the same beside many topics, snapshots included") {
  const auto bytes_per_commit = [](int topics) {
    replica master{std::size_t{256} * 1024};
    master.lead();
    topic_changes all{{1, 0}};
    for (int i = 0; i < topics; ++i)
      all.changed.push_back({.topic = {"topic-" + std::to_string(i)}, .attributes = {}});
    master.change(all);
    const auto snapshot_bytes = master.append();
    std::size_t bytes = 0;
    constexpr int commits = 8'000;
    for (int i = 0; i < commits; ++i) {
      master.change(save_offsets{{"g"}, {{{{"orders"}, {0}}, {i}}}});
      bytes += master.append();
    }
    const auto logged = replay(master.log(), {});
    CHECK(logged->cursor.bytes_since
          < std::max(snapshot_bytes, metadata_history::replay_bytes_min) + 1'000);
    return bytes / commits;
  };
  CHECK(bytes_per_commit(10'000) <= 2 * bytes_per_commit(10));
}

TEST_CASE("D28 metadata_history: at a start the log counts, unless the files are newer") {
  replica one;
  one.lead();
  one.add_topic("orders");
  one.commit(5);
  const auto stored = one.tables;
  const auto mark = one.history.mark();
  one.commit(9);
  SUBCASE("an old checkpoint") {
    one.restart(stored, mark);
    CHECK(one.committed() == 9);
    CHECK_FALSE(one.history.is_append_due());
  }
  SUBCASE("the log refused a change") {
    one.change(save_offsets{{"g"}, {{{{"orders"}, {0}}, {12}}}});
    one.append(false);
    CHECK(one.history.is_ahead());
    one.restart(one.tables, one.history.mark());
    CHECK(one.committed() == 12);
  }
  SUBCASE("another program has written the files") {
    one.restart(stored, std::nullopt);
    CHECK(one.committed() == 5);
    CHECK(one.history.valid_snapshot() == no_offset);
    replica slave;
    slave.restart(stored, std::nullopt);
    one.lead();
    const auto stale = one.records.size();
    slave.follow(one);
    slave.copy(one, stale);
    CHECK(slave.committed() == 5);
    one.commit(6);
    slave.copy(one);
    CHECK(slave.committed() == 6);
  }
  SUBCASE("the log has lost what the checkpoint counts") {
    const auto later = one.history.mark();
    one.records.pop_back();
    one.restart(one.tables, later);
    CHECK(one.committed() == 5);
  }
}

TEST_CASE("D27 metadata_history: no progress is taken from behind a gap") {
  replica one;
  one.lead();
  one.add_topic("orders");
  one.commit(5);
  const auto stored = one.tables;
  const auto mark = one.history.mark();
  one.commit(6);
  one.commit(7); // at offset 3
  one.commit(8);
  one.add_topic("bills");
  SUBCASE("of metadata") { one.corrupt.insert(3); }
  SUBCASE("of a retry") { one.corrupt_bytes = log_position{2'500}; }
  one.restart(stored, mark);
  CHECK(one.committed() == 6);
  CHECK(one.tables.topics().contains({"bills"}));
}

TEST_CASE("metadata_history: corrupt bytes behind the snapshot make the master write another") {
  replica master, slave;
  master.lead();
  master.add_topic("orders");
  master.commit(5);
  master.commit(6);
  master.history.watch_damage();
  CHECK_FALSE(master.history.is_append_due());
  slave.corrupt.insert(1);
  slave.follow(master);
  slave.copy(master);
  CHECK(slave.tables.offsets_of({"g"}).empty());
  master.corrupt_bytes = log_position{1'000};
  master.history.watch_damage();
  master.append();
  slave.copy(master);
  CHECK(slave.committed() == 6);
}

} // namespace cafmq::metadata_history_test
