#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "messages/handles/broker.hpp"
#include "support/deterministic_system.hpp"
#include "support/memory_files.hpp"

using namespace std::chrono_literals;

namespace cafmq::metadata_copying_test::metadata_copying_actor_test {
namespace {

/// A metadata store on a disk of its own.
struct member {
  test::deterministic_system& system;
  std::shared_ptr<test::memory_files> disk = std::make_shared<test::memory_files>();
  log_past past{};
  metadata_store_handle store = start();

  metadata_store_handle start() {
    auto port = test::memory_files::port(disk);
    auto loaded = load_metadata(port);
    return spawn_metadata_store(system.system(), placement::shared_thread,
                                {.tables = loaded->tables,
                                 .files = port,
                                 .clock = system.clock(),
                                 .identity = loaded->identity,
                                 .past = past});
  }
  void restart() {
    system.kill(store);
    store = start();
  }
  void commit(const std::string& group, std::int64_t offset) {
    system.send(store, save_offsets{{group}, {{{{"orders"}, {0}}, {offset}}}});
  }
  group_progress progress(const std::string& group) {
    return *system.ask<group_progress>(store, load_offsets{{group}});
  }
  metadata_tables on_disk() { return load_metadata(test::memory_files::port(disk))->tables; }
};

save_topics topics(std::int64_t version, std::vector<std::string> names) {
  save_topics all{{version, 0}, {}};
  for (auto& name : names)
    all.topics.emplace_back().topic = {std::move(name)};
  return all;
}

struct copying {
  test::deterministic_system system;
  member master{system};
  member slave{system};
  std::int64_t revision = 0;

  test::pending<metadata_copy> ask() {
    return system.request<metadata_copy>(master.store, copy_metadata{1, revision, 5s});
  }
  void take(const metadata_copy& copy) {
    REQUIRE(system.ask<metadata_taken>(slave.store, take_metadata{copy}));
    revision = copy.revision;
  }
  /// Everything that is there now.
  void copy_all() {
    for (auto answer = ask(); answer.done(); answer = ask())
      take(*answer.get());
    system.advance(1min); // the last one waits no more
  }
};

TEST_CASE_FIXTURE(copying, "M5 metadata_store: a slave has everything that the master has") {
  REQUIRE(system.ask<metadata_saved>(master.store, topics(3, {"orders", "bills"})));
  REQUIRE(system.ask<metadata_saved>(master.store, save_group{{"g"}}));
  master.commit("g", 17);
  const save_owners owners{{"g"}, {{{{"orders"}, {0}}, {"c"}, true}}};
  system.send(master.store, owners);
  REQUIRE(system.ask<metadata_saved>(slave.store, save_group{{"gone"}}));
  slave.commit("gone", 5);
  copy_all();
  CHECK(slave.on_disk().topics_text() == master.on_disk().topics_text());
  CHECK(slave.on_disk().groups_text() == master.on_disk().groups_text());
  CHECK(slave.progress("g").offsets.front().offset.value == 17);
  CHECK(slave.progress("g").owners == owners.owners);
  CHECK(slave.progress("gone").offsets.empty());
  CHECK(slave.on_disk().offsets_of({"g"}).size() == 1); // after the flush interval
}

TEST_CASE_FIXTURE(copying, "metadata_store: a slave writes no file that has not changed") {
  REQUIRE(system.ask<metadata_saved>(master.store, topics(3, {"orders"})));
  copy_all();
  const auto writes = slave.disk->writes;
  slave.restart();
  revision = 0;
  copy_all();
  CHECK(slave.disk->writes == writes);
}

TEST_CASE_FIXTURE(copying, "metadata_store: what the slave's disk refuses is not taken") {
  REQUIRE(system.ask<metadata_saved>(master.store, topics(3, {"orders"})));
  slave.disk->is_failing = true;
  const auto copy = *ask().get();
  auto taken = system.ask<metadata_taken>(slave.store, take_metadata{copy});
  CHECK(code_of(taken.error()) == errc::io_error);
  slave.disk->is_failing = false;
  take(copy);
  CHECK(slave.on_disk().topics().contains({"orders"}));
}

TEST_CASE_FIXTURE(copying, "metadata_store: without news an answer waits, and a burst is one") {
  copy_all();
  auto answer = ask();
  system.advance(4s);
  CHECK_FALSE(answer.done());
  system.advance(1s);
  REQUIRE(answer.done());
  CHECK(answer.get()->changed.empty());
  answer = ask();
  for (int i = 0; i < 3'000; ++i)
    caf::anon_send(master.store, save_owners{{"g" + std::to_string(i % 50)},
                                             {{{{"orders"}, {i}}, {"c"}, false}}});
  system.advance(20ms); // changes gather for so long
  REQUIRE(answer.done());
  CHECK(answer.get()->changed.size() == 50);
}

TEST_CASE_FIXTURE(copying, "metadata_store: changes that follow one another are told together") {
  copy_all();
  int answers = 0;
  for (int ms = 0; ms < 1'000; ++ms) {
    auto answer = ask();
    master.commit("g" + std::to_string(ms), ms);
    system.advance(1ms);
    if (!answer.done()) continue;
    take(*answer.get());
    ++answers;
  }
  CHECK(answers > 10);
  CHECK(answers < 100);
  copy_all();
  CHECK(slave.progress("g999").offsets.front().offset.value == 999);
}

TEST_CASE_FIXTURE(copying, "metadata_store: after the master's restart a slave gets everything") {
  REQUIRE(system.ask<metadata_saved>(master.store, topics(3, {"orders"})));
  copy_all();
  master.restart();
  const auto answer = ask();
  REQUIRE(answer.done());
  CHECK_FALSE(answer.get()->topics.empty());
}

TEST_CASE_FIXTURE(copying,
                  "metadata_store: a change of topics is answered when the slaves have it") {
  copy_all();
  auto news = ask();
  auto saved = system.request<metadata_saved>(master.store, topics(3, {"orders"}));
  REQUIRE(news.done());
  CHECK_FALSE(saved.done());
  SUBCASE("it takes it") {
    take(*news.get());
    CHECK_FALSE(saved.done());
    news = ask();
    CHECK(saved.succeeded());
  }
  SUBCASE("it has died") {
    system.advance(1s);
    CHECK(saved.succeeded());
    CHECK(system.ask<metadata_saved>(master.store, topics(4, {"orders", "bills"})));
  }
  SUBCASE("the master stops") {
    system.kill(master.store, caf::exit_reason::user_shutdown);
    CHECK(saved.succeeded());
  }
}

TEST_CASE_FIXTURE(
  copying, "metadata_store: a switchover does not wait for an upgraded slave's former process") {
  copy_all();
  const auto last = ask();
  REQUIRE_FALSE(last.done());
  system.request<log_description>(caf::actor_cast<metadata_log_handle>(master.store),
                                  describe_log{1});
  master.commit("g", 17);
  system.advance(1s);
  CHECK(system.request<copy_complete>(master.store, await_copy{1}).succeeded());
}

TEST_CASE_FIXTURE(copying, "metadata_store: a hand-over waits until the successor has everything") {
  const await_copy successor{1};
  CHECK(system.ask<copy_complete>(master.store, successor)); // it reads the log instead
  copy_all();
  CHECK(system.ask<copy_complete>(master.store, successor));
  master.commit("g", 17);
  auto complete = system.request<copy_complete>(master.store, successor);
  auto news = ask();
  REQUIRE(news.done());
  CHECK_FALSE(complete.done());
  take(*news.get());
  master.commit("g", 18); // not yet
  news = ask();
  CHECK_FALSE(complete.done());
  REQUIRE(news.done()); // at once, though little time has passed
  take(*news.get());
  news = ask();
  CHECK(complete.succeeded());
}

TEST_CASE_FIXTURE(copying, "metadata_store: who waits is answered when the store ends") {
  copy_all();
  auto news = ask();
  system.kill(master.store, caf::exit_reason::user_shutdown);
  REQUIRE(news.done());
  CHECK(code_of(news.get().error()) == errc::service_not_available);
}

TEST_CASE_FIXTURE(copying, "M7 metadata_store: what groups have done elsewhere is on the disk") {
  REQUIRE(system.ask<metadata_saved>(master.store, topics(3, {"orders"})));
  copy_all();
  slave.commit("g", 17);
  const auto theirs = system.ask<all_progress>(slave.store, get_all_progress{});
  REQUIRE(theirs);
  CHECK(theirs->groups.size() == 1);
  CHECK(system.ask<metadata_saved>(master.store, merge_progress{theirs->groups, true}));
  CHECK(master.on_disk().offsets_of({"g"}).front().offset.value == 17);
}

TEST_CASE_FIXTURE(copying, "C1 metadata_store: a new epoch of the log sets offsets back, once") {
  auto epoch = std::make_shared<std::int64_t>(1);
  master.past = {[=] { return *epoch; },
                 [](const local_queue&, std::int64_t) { return queue_offset{10}; },
                 [](const local_queue&) { return queue_offset{20}; }};
  master.restart();
  master.commit("g", 17);
  CHECK(master.progress("g").offsets.front().offset.value == 17);
  *epoch = 2; // the log goes on where the 10th message was
  CHECK(master.progress("g").offsets.front().offset.value == 10);
  master.commit("g", 15);
  CHECK(master.progress("g").offsets.front().offset.value == 15);
}

TEST_CASE_FIXTURE(copying, "metadata_store: it knows its slaves after a restart") {
  system.kill(master.store);
  auto port = test::memory_files::port(master.disk);
  master.store = spawn_metadata_store(system.system(), placement::shared_thread,
                                      {.tables = {},
                                       .files = port,
                                       .clock = system.clock(),
                                       .identity = {"id", 1},
                                       .is_new_identity = true});
  system.settle();
  const save_members members{{{1, "b:1"}, {2, "c:1"}}};
  CHECK(system.ask<metadata_saved>(master.store, members));
  CHECK(load_metadata(port)->identity == store_identity{"id", 1, members.members});
  const auto writes = master.disk->writes;
  CHECK(system.ask<metadata_saved>(master.store, members));
  CHECK(master.disk->writes == writes);
  master.disk->is_failing = true;
  CHECK_FALSE(system.ask<metadata_saved>(master.store, save_members{{{3, "d:1"}}}));
}

} // namespace
} // namespace cafmq::metadata_copying_test::metadata_copying_actor_test
