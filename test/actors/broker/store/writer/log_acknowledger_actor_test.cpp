#include <doctest/doctest.h>

#include "support/log_stage.hpp"

namespace log_acknowledger_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;
using test::batch_of;

namespace {

/// A master with SYNC_FLUSH, whose log source is the test.
struct master_stage : test::log_stage {
  test::probe source = system.spawn_probe();

  explicit master_stage(copy_rule rule) : log_stage(flush_disk_type::sync_flush) {
    REQUIRE(system.ask<log_extent>(log, lead_log{2, rule}));
    system.send_from(source, log, watch_log{});
    system.send(log, copies_advanced{{0}, true, 3});
  }

  auto begin_send(const char* body) {
    return system.request<send_receipt>(log, batch_of("orders", 0, {body}));
  }

  /// What the log source has heard last when the next sync of the log runs.
  log_grown told_during_sync() {
    directory.now.syncs_fail = true; // so that nothing follows
    begin_send("unsynced");
    return *source.last<log_grown>();
  }
};

} // namespace

TEST_CASE("D30: a quorum of slaves acknowledges without the master's disk") {
  master_stage s{copy_rule::all_copies};
  s.directory.now.on_sync = [&] {
    const log_position all{INT64_MAX};
    caf::anon_send(s.log, copies_advanced{all, true, 3, all});
    s.directory.now.syncs_fail = true;
  };
  const auto answer = s.begin_send("a");
  REQUIRE(answer.succeeded());
  CHECK(answer.get()->status == send_status::send_ok);
  CHECK(s.stored() == 1);
}

TEST_CASE("D1, L11: one slave and a master that has not synced are no quorum") {
  master_stage s{copy_rule::all_copies};
  s.directory.now.on_sync = [&] {
    caf::anon_send(s.log, copies_advanced{{INT64_MAX}, true, 3, {0}});
    s.directory.now.syncs_fail = true;
  };
  CHECK(code_of(s.begin_send("a").get().error()) == errc::outcome_unknown);
  CHECK(s.stored() == 0);
}

TEST_CASE("D30: slaves get unsynced records only under a quorum, and not an epoch's first") {
  for (const auto rule : {copy_rule::none, copy_rule::one_copy, copy_rule::all_copies})
    for (const bool is_first : {true, false}) {
      master_stage s{rule};
      if (!is_first) s.begin_send("synced");
      const auto told = s.told_during_sync();
      CHECK(told.wants_sync);
      CHECK((told.withheld_bytes == 0) == (rule == copy_rule::all_copies && !is_first));
    }
}

TEST_CASE("D1: a slave with ASYNC_FLUSH syncs for a master that has SYNC_FLUSH") {
  test::log_stage master{flush_disk_type::sync_flush};
  REQUIRE(master.send(batch_of("orders", 0, {"a"})));
  for (const bool wants_sync : {false, true}) {
    test::log_stage slave{flush_disk_type::async_flush};
    begin_copy how;
    how.is_anew = true;
    how.epochs = master.view->extent().epochs;
    REQUIRE(slave.system.ask<log_extent>(slave.log, how));
    auto piece = *master.view->read_log({0}, 4'096);
    piece.wants_sync = wants_sync;
    CHECK(slave.system.ask<copy_appended>(slave.log, append_copy{piece})->awaits_sync
          == wants_sync);
    slave.cut_power();
    CHECK(slave.stored() == (wants_sync ? 1 : 0));
  }
}

TEST_CASE("commit_log: sends that arrive during a sync are written at once, and share the next") {
  test::log_stage s{flush_disk_type::sync_flush};
  REQUIRE(s.send(batch_of("orders", 0, {"first"})));
  const auto before = s.directory.syncs();
  s.directory.now.on_sync = [&, is_first = true]() mutable {
    for (int i = 0; is_first && i < 10; ++i)
      caf::anon_send(s.log, local_oneway{batch_of("orders", 0, {"later"})});
    is_first = false;
  };
  REQUIRE(s.send(batch_of("orders", 0, {"second"})));
  CHECK(s.stored() == 12);
  CHECK(s.directory.syncs() - before == 2);
}

} // namespace log_acknowledger_actor_test
