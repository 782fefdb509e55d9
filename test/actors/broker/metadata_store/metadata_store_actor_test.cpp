#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <doctest/doctest.h>
#include <functional>
#include <string>
#include <vector>

#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "messages/admin.hpp"
#include "messages/send_receipt.hpp"
#include "support/deterministic_system.hpp"
#include "support/memory_files.hpp"
#include "support/refusals.hpp"

using namespace std::chrono_literals;

namespace cafmq::metadata_store_actor_test::metadata_store_actor_test {
namespace {

/// A log that keeps those waiting who want it on the disk.
struct slow_log_state {
  std::vector<caf::typed_response_promise<log_synced>> waiting;
};

caf::behavior slow_log(caf::stateful_actor<slow_log_state>* self,
                       std::function<void(std::size_t)> tell,
                       std::shared_ptr<std::optional<errc>> problem) {
  return {[](const local_send&) { return send_receipt{}; },
          [](const local_oneway&) {},
          [](const watch_queue&) {},
          [](const get_store_status&) { return store_status{}; },
          [=](const remove_queues&) { // stands for: the disk is done
            for (auto& promise : std::exchange(self->state.waiting, {}))
              if (*problem)
                promise.deliver(make_error(**problem));
              else
                promise.deliver(log_synced{});
            return queues_removed{};
          },
          [=](const sync_log&) -> caf::result<log_synced> {
            self->state.waiting.push_back(self->make_response_promise<log_synced>());
            tell(self->state.waiting.size());
            return self->state.waiting.back();
          },
          test::refuse<log_extent, lead_log>(),
          test::refuse<log_extent, begin_copy>(),
          test::refuse<copy_appended, append_copy>(),
          test::ignore<copies_advanced>(),
          test::ignore<watch_log>(),
          test::refuse<log_extent, get_log_extent>(),
          test::refuse<log_healed, heal_log>()};
}

struct fixture {
  test::deterministic_system system;
  std::shared_ptr<test::memory_files> disk = std::make_shared<test::memory_files>();
  std::size_t syncs_waiting = 0;
  std::shared_ptr<std::optional<errc>> log_problem = std::make_shared<std::optional<errc>>();
  commit_log_handle log;
  metadata_store_handle store = start();

  metadata_store_handle start() {
    auto port = test::memory_files::port(disk);
    return spawn_metadata_store(system.system(), placement::shared_thread,
                                {load_metadata(port)->tables, port, system.clock(), 5s, log});
  }
  /// From now on there is a log, and it is slow.
  void add_log() {
    log = test::spawn_partial<commit_log_handle>(
      system.system(), slow_log, [this](std::size_t waiting) { syncs_waiting = waiting; },
      log_problem);
    restart(caf::exit_reason::kill);
  }
  void finish_sync() {
    syncs_waiting = 0;
    CHECK(system.ask<queues_removed>(log, remove_queues{}));
  }
  std::int64_t on_disk() {
    auto stored = load_metadata(test::memory_files::port(disk))->tables.offsets_of({"g"});
    return stored.empty() ? -1 : stored.front().offset.value;
  }
  void restart(caf::exit_reason how) {
    system.kill(store, how);
    store = start();
  }
  void commit(std::int64_t offset) {
    system.send(store, save_offsets{{"g"}, {{{{"orders"}, {0}}, {offset}}}});
  }
  std::vector<queue_position> offsets() {
    return system.ask<group_progress>(store, load_offsets{{"g"}})->offsets;
  }
  save_topics one_topic() {
    save_topics all{{1, 2}, {{}}};
    all.topics.front().topic = {"orders"};
    return all;
  }
};

TEST_CASE_FIXTURE(fixture, "metadata_store: retention gets the same policies until one changes") {
  const auto policies = [&] {
    const auto source = caf::actor_cast<metadata_store_handle>(store);
    return system.ask<retention_facts>(source, get_consumer_positions{})->topics;
  };
  const auto first = policies();
  auto topics = one_topic();
  REQUIRE(system.ask<metadata_saved>(store, topics));
  CHECK(policies().get() == first.get());
  topics.topics.front().attributes["reserve.time"] = "1";
  REQUIRE(system.ask<metadata_saved>(store, topics));
  CHECK(policies()->retentions.size() == 1);
  CHECK(first->retentions.empty());
}

TEST_CASE_FIXTURE(fixture, "metadata_store: retention gets the changes made between its slices") {
  const local_queue queue{{"orders"}, {0}};
  for (int i = 0; i < 600; ++i)
    system.send(store, save_offsets{{std::to_string(i) + "g"}, {{queue, {9}}}});
  progress_index seen;
  system.spawn([&](caf::event_based_actor* self) {
    self
      ->request(caf::actor_cast<metadata_store_handle>(store), caf::infinite,
                get_consumer_positions{})
      .then([&](const retention_facts& facts) { seen = facts.groups; });
    self->send(store, save_offsets{{"0g"}, {{queue, {1}}}});
    self->send(store, save_offsets{{"0added"}, {{queue, {0}}}});
  });
  system.advance(1ms);
  REQUIRE(seen.size() == 601);
  CHECK(seen.find("0g")->offsets.at(0).offset.value == 1);
}

TEST_CASE_FIXTURE(fixture, "M1 metadata_store: acknowledged topics and groups survive a crash") {
  CHECK(system.ask<metadata_saved>(store, one_topic()));
  CHECK(system.ask<metadata_saved>(store, save_group{{"g"}}));
  auto tables = load_metadata(test::memory_files::port(disk))->tables;
  CHECK(tables.topics().count({"orders"}) == 1);
  CHECK(tables.topics_version() == data_version{1, 2});
  CHECK(tables.groups().count({"g"}) == 1);
}

TEST_CASE_FIXTURE(fixture, "M1 metadata_store: what the disk refused is not acknowledged") {
  disk->is_failing = true;
  CHECK(code_of(system.ask<metadata_saved>(store, one_topic()).error()) == errc::io_error);
  CHECK(code_of(system.ask<metadata_saved>(store, save_group{{"g"}}).error()) == errc::io_error);
  disk->is_failing = false;
  CHECK(system.ask<metadata_saved>(store, save_group{{"g"}}));
  CHECK(disk->files.count(groups_file) == 1);
}

TEST_CASE_FIXTURE(fixture,
                  "C4 metadata_store: offsets are on disk after 5 s, and only when changed") {
  commit(17);
  CHECK(offsets().front().offset.value == 17);
  CHECK(disk->files.count(offsets_file) == 0);
  system.advance(5s);
  CHECK(disk->writes == 1);
  system.advance(60s);
  commit(17);
  system.advance(60s);
  CHECK(disk->writes == 1);
  commit(18);
  system.advance(4s);
  restart(caf::exit_reason::kill);
  CHECK(offsets().front().offset.value == 17);
}

TEST_CASE_FIXTURE(fixture,
                  "C1 metadata_store: no offset is on disk before the messages it counts") {
  add_log();
  commit(17);
  system.advance(5s);
  CHECK(syncs_waiting == 1);
  CHECK(on_disk() == -1);
  commit(18); // counts a message that the sync under way may miss
  system.advance(30s);
  CHECK(syncs_waiting == 1);
  finish_sync();
  CHECK(on_disk() == 17);
  system.advance(5s);
  finish_sync();
  CHECK(on_disk() == 18);
}

TEST_CASE_FIXTURE(
  fixture,
  "C1 metadata_store: while the log cannot be synced, no offset is written, and none is lost") {
  add_log();
  commit(17);
  *log_problem = errc::service_not_available;
  auto flushed = system.request<metadata_saved>(store, flush_metadata{});
  finish_sync();
  CHECK(code_of(flushed.get().error()) == errc::service_not_available);
  CHECK(on_disk() == -1);
  *log_problem = std::nullopt;
  system.advance(5s);
  finish_sync();
  CHECK(on_disk() == 17);
}

TEST_CASE_FIXTURE(fixture,
                  "C4 metadata_store: a clean end waits for the log, and writes everything") {
  add_log();
  commit(17);
  system.advance(5s);
  commit(18);
  system.kill(store, caf::exit_reason::user_shutdown);
  finish_sync();
  CHECK(on_disk() == 17);
  CHECK(syncs_waiting == 1);
  finish_sync();
  CHECK(on_disk() == 18);
}

TEST_CASE_FIXTURE(fixture, "metadata_store: groups that come together cost one write") {
  for (int i = 0; i < 4'000; ++i)
    caf::anon_send(store, save_group{{"g" + std::to_string(i % 3'000)}});
  system.settle();
  CHECK(disk->writes == 1);
  CHECK(system.ask<metadata_saved>(store, save_group{{"g1"}})); // known, and on the disk
  CHECK(disk->writes == 1);
  CHECK(load_metadata(test::memory_files::port(disk))->tables.groups().size() == 3'000);
}

TEST_CASE_FIXTURE(fixture,
                  "M1 metadata_store: of groups that the disk refuses none is acknowledged") {
  disk->is_failing = true;
  caf::anon_send(store, save_group{{"g"}});
  CHECK(code_of(system.ask<metadata_saved>(store, save_group{{"g"}}).error()) == errc::io_error);
  CHECK(load_metadata(test::memory_files::port(disk))->tables.groups().empty());
}

TEST_CASE_FIXTURE(fixture, "metadata_store: a clean end and a flush write offsets at once") {
  commit(17);
  CHECK(system.ask<metadata_saved>(store, flush_metadata{}));
  commit(18);
  restart(caf::exit_reason::user_shutdown);
  CHECK(offsets().front().offset.value == 18);
}

TEST_CASE_FIXTURE(fixture, "metadata_store: offsets that could not be written are tried again") {
  disk->is_failing = true;
  commit(17);
  CHECK(code_of(system.ask<metadata_saved>(store, flush_metadata{}).error()) == errc::io_error);
  system.advance(5s);
  disk->is_failing = false;
  system.advance(5s);
  restart(caf::exit_reason::kill);
  CHECK(offsets().front().offset.value == 17);
}

TEST_CASE_FIXTURE(fixture, "metadata_store: a topic that is dropped takes its offsets along") {
  system.ask<metadata_saved>(store, one_topic());
  commit(17);
  system.ask<metadata_saved>(store, save_topics{{2, 2}, {}});
  CHECK(offsets().empty());
}

TEST_CASE_FIXTURE(fixture, "metadata_store: what a group forgets is forgotten on disk, too") {
  commit(17);
  system.advance(5s);
  system.send(store, forget_offsets{{"orders"}, {"g"}});
  CHECK(offsets().empty());
  system.advance(5s);
  restart(caf::exit_reason::kill);
  CHECK(offsets().empty());
}

TEST_CASE_FIXTURE(fixture, "M1 metadata_store: a dropped group and its offsets are off the disk") {
  add_log();
  REQUIRE(system.ask<metadata_saved>(store, save_group{{"g"}}));
  commit(17);
  system.advance(5s);
  finish_sync();
  REQUIRE(on_disk() == 17);
  auto dropped = system.request<metadata_saved>(store, drop_group{{"g"}});
  CHECK_FALSE(dropped.done()); // other groups' offsets wait for the log
  finish_sync();
  CHECK(dropped.succeeded());
  restart(caf::exit_reason::kill);
  CHECK(offsets().empty());
  CHECK(load_metadata(test::memory_files::port(disk))->tables.groups().empty());
  CHECK(system.ask<metadata_saved>(store, drop_group{{"g"}})); // again
}

TEST_CASE_FIXTURE(fixture,
                  "M1 metadata_store: a group that the disk does not drop can be dropped again") {
  REQUIRE(system.ask<metadata_saved>(store, save_group{{"g"}}));
  disk->is_failing = true;
  CHECK(code_of(system.ask<metadata_saved>(store, drop_group{{"g"}}).error()) == errc::io_error);
  disk->is_failing = false;
  restart(caf::exit_reason::kill);
  CHECK(load_metadata(test::memory_files::port(disk))->tables.groups().size() == 1);
  CHECK(system.ask<metadata_saved>(store, drop_group{{"g"}}));
  CHECK(load_metadata(test::memory_files::port(disk))->tables.groups().empty());
}

} // namespace
} // namespace cafmq::metadata_store_actor_test::metadata_store_actor_test
