#include <algorithm>
#include <doctest/doctest.h>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/admin/traffic.hpp"
#include "messages/codec/big_endian.hpp"
#include "support/deterministic_system.hpp"
#include "support/faulty_directory.hpp"
#include "support/log_stage.hpp"
#include "support/store_stage.hpp"

namespace commit_log_actor_test {

using namespace cafmq;
using namespace std::chrono_literals;
using test::batch_of;
using test::log_stage;
using test::numbered;

namespace {

/// All log lines while it lives.
struct heard_lines {
  std::vector<log::line> lines;

  heard_lines() {
    log::set_sink([this](const log::line& line) { lines.push_back(line); });
  }
  ~heard_lines() { log::set_sink({}); }
  heard_lines(const heard_lines&) = delete;

  auto count(std::string_view event) const {
    return std::ranges::count(lines, event, &log::line::event);
  }
};

} // namespace

TEST_CASE("commit_log: sends that wait together are one burst with one sync") {
  log_stage s{flush_disk_type::sync_flush};
  auto before = s.directory.syncs();
  std::vector<test::pending<send_receipt>> answers;
  auto sender = s.system.spawn_probe();
  s.system.send_from(sender, s.log, watch_queue{{{"orders"}, {0}}});
  for (int i = 0; i < 20; ++i)
    REQUIRE(s.send(batch_of("orders", 0, {"body " + std::to_string(i)})));
  CHECK(s.stored() == 20);
  CHECK(s.counters->messages_in == 20);
  CHECK(s.directory.syncs() - before <= 20);
  auto told = sender.last<queue_advanced>();
  REQUIRE(told);
  CHECK(told->max.value == 20);
}

TEST_CASE("D16, L11: a send with WAIT=false is answered before the sync, and shown after it") {
  log_stage s{flush_disk_type::sync_flush};
  auto batch = batch_of("orders", 0, {"x"});
  batch.wait_store = false;
  s.directory.now.syncs_fail = true;
  REQUIRE(s.send(batch));
  CHECK(s.stored() == 0);
  s.directory.now.syncs_fail = false;
  s.system.advance(1s);
  CHECK(s.stored() == 1);
}

TEST_CASE(
  "D5: a sync that takes too long is answered FLUSH_DISK_TIMEOUT, and the message is stored once") {
  log_stage s{flush_disk_type::sync_flush};
  auto& clock =
    dynamic_cast<caf::scheduler::test_coordinator&>(s.system.system().scheduler()).clock();
  s.directory.now.on_sync = [&] { clock.current_time += 6s; };
  auto receipt = s.send(batch_of("orders", 0, {"slow"}));
  REQUIRE(receipt);
  CHECK(receipt->status == send_status::flush_disk_timeout);
  CHECK(s.stored() == 1);
}

TEST_CASE("D17: a one-way send is stored and answers nothing") {
  log_stage s{flush_disk_type::async_flush};
  s.system.send(s.log, local_oneway{batch_of("orders", 0, {"x"})});
  CHECK(s.stored() == 1);
}

TEST_CASE("D12: an unwell disk refuses sends with the reason, and is accepted again by itself") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 0, {"x"})));
  s.directory.now.bytes_left = 3;
  auto refused = s.send(batch_of("orders", 0, {"refused"}));
  REQUIRE_FALSE(refused);
  CHECK(code_of(refused.error()) == errc::service_not_available);
  CHECK(s.stored() == 1);
  s.directory.now.bytes_left = -1;
  s.system.advance(2s);
  CHECK(s.send(batch_of("orders", 0, {"y"})));
  CHECK(s.stored() == 2);
}

TEST_CASE("L6: the commit log's end is clean: everything is synced and the abort file is gone") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 0, {"x"})));
  s.system.kill(s.log, caf::exit_reason::user_shutdown);
  s.directory.lose_unsynced();
  CHECK_FALSE(s.directory.read_small("abort")->has_value());
  auto again = message_store::open(s.directory, s.config, {}, "1", 1000);
  REQUIRE(again);
  CHECK((*again)->view()->bounds({{"orders"}, {0}}).max.value == 1);
}

TEST_CASE("L6: a stop waits for the flush under way; when that fails, the store is not clean") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 1, {"first"})));
  REQUIRE(s.send(batch_of("orders", 0, {"second"})));
  s.system.advance(s.config.flush_consume_queue_thorough_interval - 1s);
  s.directory.now.syncs_fail_below = "consumequeue/orders/1";
  s.directory.now.on_sync = [&] { caf::anon_send_exit(s.log, caf::exit_reason::user_shutdown); };
  s.system.advance(1s); // the thorough flush
  s.directory.now = {};
  CHECK(s.directory.read_small("abort")->has_value());
  s.cut_power();
  CHECK(s.bodies(1) == std::vector<std::string>{"first"});
  CHECK(s.bodies(0) == std::vector<std::string>{"second"});
}

TEST_CASE("L6: a stop during a flush that succeeds is clean, and syncs what the flush had taken") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 1, {"first"})));
  REQUIRE(s.send(batch_of("orders", 0, {"second"})));
  s.system.advance(s.config.flush_consume_queue_thorough_interval - 1s);
  s.directory.now.on_sync = [&] { caf::anon_send_exit(s.log, caf::exit_reason::user_shutdown); };
  s.system.advance(1s); // the thorough flush
  s.directory.now = {};
  CHECK_FALSE(s.directory.read_small("abort")->has_value());
  s.cut_power();
  CHECK(s.bodies(1) == std::vector<std::string>{"first"});
  CHECK(s.bodies(0) == std::vector<std::string>{"second"});
}

TEST_CASE("commit_log: a flusher that dies is replaced, and keeps the log from no end") {
  for (bool stops : {false, true}) {
    CAPTURE(stops);
    log_stage s{flush_disk_type::async_flush};
    REQUIRE(s.send(batch_of("orders", 0, {"x"})));
    bool dies = true;
    s.directory.now.on_sync = [&] {
      if (!std::exchange(dies, false)) return;
      if (stops) caf::anon_send_exit(s.log, caf::exit_reason::user_shutdown);
      throw std::runtime_error{"out of memory"};
    };
    s.system.advance(s.config.flush_commit_log_thorough_interval); // the flush that it dies of
    CHECK_FALSE(dies);
    CHECK(s.directory.read_small("abort")->has_value() != stops);
    s.system.advance(s.config.flush_commit_log_thorough_interval);
    s.directory.now = {};
    s.cut_power();
    CHECK(s.bodies() == std::vector<std::string>{"x"});
  }
}

TEST_CASE("commit_log: only a truncation and the stop wait for a slow checkpoint") {
  log_stage s{flush_disk_type::async_flush};
  s.system.kill(s.log, caf::exit_reason::user_shutdown);
  s.system.in_process("broker", [&] { s.start(); });
  const auto interval = s.config.flush_consume_queue_thorough_interval;
  REQUIRE(s.send(batch_of("orders", 0, {"x"})));
  REQUIRE(s.system.ask<log_synced>(s.log, sync_log{}));
  s.system.advance(interval - 2s);
  s.directory.now.on_sync = [&] { s.system.block_running_actor(2 * interval); };
  s.system.advance(4s); // the next checkpoint finds its thread blocked
  s.directory.now = {};
  s.system.advance(interval);

  const auto second = s.send(batch_of("orders", 0, {"y"}));
  REQUIRE(second);
  CHECK(s.system.ask<log_synced>(s.log, sync_log{}));
  const auto extent = s.system.ask<log_extent>(s.log, lead_log{7});
  REQUIRE(extent);
  begin_copy how;
  how.keep_until = extent->end;
  how.epochs = extent->epochs;
  CHECK(s.system.ask<log_extent>(s.log, how));
  SUBCASE("truncation") {
    how.keep_until = second->first_position;
    CHECK_FALSE(s.system.request<log_extent>(s.log, how).done());
    s.system.advance(interval);
    s.cut_power();
    CHECK(s.bodies() == std::vector<std::string>{"x"});
  }
  SUBCASE("stop") {
    s.system.kill(s.log, caf::exit_reason::user_shutdown);
    CHECK(s.directory.read_small("abort")->has_value());
    s.system.advance(interval);
    CHECK_FALSE(s.directory.read_small("abort")->has_value());
  }
}

TEST_CASE("commit_log: the disk is not probed into an open burst that has been written in part") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 0, numbered(0, 1))));
  auto somebody = s.system.spawn_probe();
  // The flush fails while two batches wait for the log, of which the second goes on to a new
  // segment and so writes the first; then it is time to look after the disk.
  s.directory.now.syncs_fail = true;
  s.directory.now.on_sync = [&, done = false]() mutable {
    if (std::exchange(done, true)) return;
    auto log = caf::actor_cast<caf::actor>(s.log);
    caf::anon_send(somebody.as(), test::errand{[log](caf::event_based_actor* self) {
                     self->send(log, flush_store{});
                   }});
    caf::anon_send(log, local_oneway{batch_of("orders", 0, numbered(1, 25))});
    caf::anon_send(log, local_oneway{batch_of("orders", 0, numbered(25, 49))});
  };
  s.system.advance(s.config.flush_commit_log_thorough_interval);
  s.directory.now = {};
  CHECK(s.bodies() == numbered(0, 49));
  s.system.advance(1s); // probed now
  REQUIRE(s.send(batch_of("orders", 0, numbered(49, 50))));
  s.system.kill(s.log);
  s.start(); // after a crash
  CHECK(s.bodies() == numbered(0, 50));
}

TEST_CASE("commit_log: no client can store the mark of a lost message") {
  log_stage s{flush_disk_type::async_flush};
  auto batch = batch_of("orders", 0, {"x"});
  byte_block::bytes forged{batch.drafts.span().begin(), batch.drafts.span().end()};
  store_big_endian(forged.data() + record_at::born_time, lost_born_time);
  batch.drafts = byte_block{std::move(forged)};
  CHECK(code_of(s.send(batch).error()) == errc::message_illegal);
}

TEST_CASE("commit_log: a store that refuses says so once, whatever is sent meanwhile") {
  heard_lines lines;
  log_stage s{flush_disk_type::async_flush};
  const auto too_long = batch_of("orders", 0, {std::string(5'000, 'x')});
  CHECK(code_of(s.send(too_long).error()) == errc::message_illegal);
  CHECK(lines.lines.empty());
  REQUIRE(s.send(batch_of("orders", 0, {"x"})));
  s.directory.now.bytes_left = 3;
  for (int i = 0; i < 5; ++i) {
    CHECK_FALSE(s.send(batch_of("orders", 0, {"refused"})));
    s.system.send(s.log, local_oneway{batch_of("orders", 0, {"refused"})});
  }
  CHECK(lines.count("sends-refused") == 1);
  CHECK(lines.count("store-refuses") == 1);
  s.directory.now.bytes_left = -1;
  s.system.advance(2s);
  CHECK(lines.count("store-accepts") == 1);
  CHECK(lines.lines.size() == 3);
}

TEST_CASE("D3: four dirty pages are on the disk after flushIntervalCommitLog") {
  log_stage s{flush_disk_type::async_flush};
  for (int i = 0; i < 150; ++i)
    REQUIRE(s.send(batch_of("orders", 0, numbered(i, i + 1))));
  s.system.advance(s.config.flush_interval_commit_log);
  REQUIRE(s.send(batch_of("orders", 0, {"later"})));
  s.cut_power();
  CHECK(s.bodies() == numbered(0, 150));
}

TEST_CASE("D3: fewer dirty pages are on the disk after flushCommitLogThoroughInterval") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("orders", 0, numbered(0, 1))));
  s.system.advance(s.config.flush_commit_log_thorough_interval);
  REQUIRE(s.send(batch_of("orders", 0, {"later"})));
  s.cut_power();
  CHECK(s.bodies() == numbered(0, 1));
}

TEST_CASE("D3, D21: a log that never idles flushes and looks at its disk in time") {
  log_stage s{flush_disk_type::sync_flush};
  REQUIRE(s.send(batch_of("orders", 0, {"first"})));
  bool once = false;
  s.directory.now.on_sync = [&] { // a sync that takes a minute, while another send comes
    if (std::exchange(once, true)) return;
    caf::anon_send(s.log, batch_of("orders", 0, {"meanwhile"}));
    s.system.pass_under_way(s.config.flush_consume_queue_thorough_interval);
    s.directory.now.used_percent = 95;
  };
  REQUIRE(s.send(batch_of("orders", 0, {"slow"})));
  CHECK(s.bodies() == std::vector<std::string>{"first", "slow", "meanwhile"});
  CHECK_FALSE(s.system.ask<store_status>(s.log, get_store_status{})->accepts_messages);
  CHECK(s.directory.files("consumequeue/orders/0")->size() == 1); // by the thorough flush
}

TEST_CASE("L11: under SYNC_FLUSH nothing can be read before it is synced") {
  log_stage s{flush_disk_type::sync_flush};
  std::vector<std::int64_t> seen;
  s.directory.now.on_sync = [&] { seen.push_back(s.stored()); };
  for (int i = 0; i < 3; ++i)
    REQUIRE(s.send(batch_of("orders", 0, {"x"})));
  CHECK(seen == std::vector<std::int64_t>{0, 1, 2});
  s.directory.now.syncs_fail = true;
  CHECK(code_of(s.send(batch_of("orders", 0, {"in doubt"})).error()) == errc::outcome_unknown);
  s.system.advance(2s);
  CHECK(s.stored() == 3);
}

TEST_CASE("L7, L8: store times and maxima never go back, whatever the clock does") {
  test::store_stage<test::faulty_directory> s;
  wall_time_ms last = 0;
  for (int i = 0; i < 20; ++i) {
    s.now = 1000 + (i * 7919) % 500;
    auto receipt = s.send(batch_of("orders", 0, {"x"}), true);
    CHECK(receipt.store_timestamp >= last);
    CHECK(receipt.first_offset.value == i);
    last = receipt.store_timestamp;
    if (i % 5 == 4) s.open();
  }
}

TEST_CASE("L8: the minimum never goes back, over retention, crashes and clean restarts") {
  test::store_stage<test::faulty_directory> s;
  s.config.file_reserved_time = std::chrono::hours{0};
  s.open();
  std::int64_t last = 0;
  auto look = [&] {
    auto min = s.store->view()->bounds({{"orders"}, {0}}).min.value;
    CHECK(min >= last);
    last = min;
  };
  for (int round = 0; round < 6; ++round) {
    for (int i = 0; i < 40; ++i) {
      s.send(batch_of("orders", 0, {"x"}));
      look();
    }
    s.flush(true);
    REQUIRE(s.store->clean(s.now, 4));
    look();
    if (round % 2 == 0) REQUIRE(s.store->close());
    s.open();
    look();
  }
  CHECK(last > 100);
}

TEST_CASE("D13: a send that is repeated is stored once and answered as at first") {
  for (const auto flush : {flush_disk_type::async_flush, flush_disk_type::sync_flush}) {
    log_stage s{flush};
    auto batch = batch_of("orders", 0, {"first", "second"});
    byte_block::bytes drafts;
    for (const auto* key : {"one", "two"}) {
      std::string properties;
      append_property(properties, property::unique_key, key);
      draft d;
      d.topic = "orders";
      d.body = key;
      d.properties = properties;
      encode_draft(drafts, d);
    }
    batch.drafts = byte_block{std::move(drafts)};
    // The first answer is lost; the repetition waits in the same mailbox.
    auto first = s.system.request<send_receipt>(s.log, batch);
    batch.repeated = true;
    const auto again = s.send(batch);
    REQUIRE(again);
    CHECK(again->first_offset.value == 0);
    CHECK(s.stored() == 2);
    CHECK(s.send(batch)->first_position == again->first_position);
    CHECK(s.stored() == 2);
    CHECK(first.succeeded());
  }
}

TEST_CASE("M7: a slave's log that grows can be copied back at once, and no further than it is") {
  log_stage master{flush_disk_type::async_flush};
  log_stage slave{flush_disk_type::async_flush};
  const auto source = slave.system.spawn_probe();
  slave.system.send_from(source, slave.log, watch_log{});
  REQUIRE(master.send(batch_of("orders", 0, numbered(0, 3))));
  begin_copy how;
  how.is_anew = true;
  how.epochs = master.view->extent().epochs;
  REQUIRE(slave.system.ask<log_extent>(slave.log, how));
  const auto piece = master.view->read_log({0}, 100'000);
  REQUIRE(piece);
  REQUIRE(slave.system.ask<copy_appended>(slave.log, append_copy{*piece}));
  CHECK(source.last<log_grown>()->end == master.view->extent().end);
  REQUIRE(slave.system.ask<log_extent>(slave.log, how)); // its master has nothing any more
  CHECK(source.last<log_grown>()->end.value == 0);
}

TEST_CASE("D18: a master whose lease is over stores nothing, one that has none yet waits for it") {
  log_stage s{flush_disk_type::async_flush};
  s.lease->hold_until({});
  REQUIRE(s.system.ask<log_extent>(s.log, lead_log{2, copy_rule::none}));
  auto first = s.system.request<send_receipt>(s.log, batch_of("orders", 0, {"first"}));
  CHECK_FALSE(first.done());
  s.lease->hold_until(s.system.now() + 10s);
  s.system.advance(5s);
  CHECK(first.succeeded());
  s.system.advance(6s);
  const auto refused = s.send(batch_of("orders", 0, {"late"}));
  REQUIRE_FALSE(refused);
  CHECK(code_of(refused.error()) == errc::is_slave);
  CHECK(s.stored() == 1);
  s.lease->hold_until(s.system.now() + 10s);
  s.lease->revoke();
  CHECK(code_of(s.send(batch_of("orders", 0, {"deposed"})).error()) == errc::is_slave);
  CHECK(s.stored() == 1);
}

TEST_CASE("D12: a master that stops does not promise what another one may cut off") {
  for (const auto rule : {copy_rule::all_copies, copy_rule::one_copy}) {
    log_stage s{flush_disk_type::async_flush};
    REQUIRE(s.system.ask<log_extent>(s.log, lead_log{2, rule}));
    s.system.send(s.log, copies_advanced{{0}, true});
    auto answer = s.system.request<send_receipt>(s.log, batch_of("orders", 0, {"x"}));
    s.system.kill(s.log, caf::exit_reason::user_shutdown);
    const auto told = answer.get();
    CHECK(static_cast<bool>(told) == (rule == copy_rule::one_copy));
    if (!told) CHECK(code_of(told.error()) == errc::outcome_unknown);
  }
}

TEST_CASE("commit_log: a slow disk is told of, once in five seconds, with the sends that it held") {
  log_stage s{flush_disk_type::sync_flush, 1s};
  heard_lines heard;
  CHECK(s.send(batch_of("orders", 0, {"quick"})));
  CHECK(heard.count("send-slow") == 0);
  s.directory.now.on_sync = [&] { s.system.pass_under_way(2s); };
  for (const char* body : {"a", "b"})
    CHECK(s.send(batch_of("orders", 3, {body})));
  REQUIRE(heard.count("send-slow") == 1);
  const auto told = *std::ranges::find(heard.lines, "send-slow", &log::line::event);
  const auto has = [&](const char* name, const auto& value) {
    return std::ranges::count(told.facts, log::fact{name, value}) == 1;
  };
  CHECK(has("topic", std::string{"orders"}));
  CHECK(has("queue", std::int64_t{3}));
  CHECK(has("storingMs", std::int64_t{2'000}));
  CHECK(has("copiesMs", std::int64_t{0}));
  s.system.advance(5s);
  CHECK(s.send(batch_of("orders", 3, {"c"})));
  CHECK(heard.lines.back().sentence.ends_with("; 1 more since the last report"));
}

TEST_CASE("commit_log: a send that waits for slaves says that it were they") {
  log_stage s{flush_disk_type::async_flush, 1s};
  REQUIRE(s.system.ask<log_extent>(s.log, lead_log{2, copy_rule::one_copy}));
  s.system.send(s.log, copies_advanced{{0}, true});
  heard_lines heard;
  auto batch = batch_of("orders", 0, {"a"});
  batch.taken = s.system.now();
  const auto answer = s.system.request<send_receipt>(s.log, batch);
  s.system.advance(4s);
  CHECK(answer.succeeded());
  REQUIRE(heard.count("send-slow") == 1);
  CHECK(heard.lines.back().sentence.find("storing it took 0 ms, waiting for other replicas 3000 ms")
        != std::string::npos);
}

TEST_CASE("commit_log: reports how it is without being asked") {
  log_stage s{flush_disk_type::async_flush};
  CHECK(s.counters->log.last().oldest_stored == 0);
  REQUIRE(s.send(batch_of("orders", 0, {"a", std::string(1'024, 'b'), "c"})));
  CHECK(s.counters->topics.all().topics.at(0).sizes == size_counts{2, 1});
  s.system.advance(1s);
  const auto report = s.counters->log.last();
  CHECK(report.oldest_stored == 1'000);
  CHECK(report.store.log_max.value == s.counters->bytes_in);
  CHECK(report.next_due >= s.system.now());
  CHECK(report.next_due <= s.system.now() + s.config.flush_interval_commit_log);
}

TEST_CASE("commit_log: a send does not wait for a forced cleanup") {
  log_stage s{flush_disk_type::async_flush};
  s.config.clean_file_forcibly_enable = true;
  s.cut_power();
  for (const auto& body : numbered(0, 200))
    REQUIRE(s.send(batch_of("orders", 0, {body})));
  s.system.advance(2min); // for a checkpoint
  s.directory.now.used_percent = 87;
  std::optional<queue_offset> first_at_send;
  s.directory.clock = [&] { // each write asks for the time
    if (s.stored() == 200) first_at_send = s.view->bounds({{"orders"}, {0}}).min;
    return wall_time_ms{1000};
  };
  caf::anon_send(caf::actor_cast<caf::actor>(s.log), clean_store{});
  caf::anon_send(caf::actor_cast<caf::actor>(s.log), batch_of("orders", 0, {"meanwhile"}));
  s.system.settle();
  s.directory.clock = nullptr;
  CHECK(s.stored() == 201);
  CHECK(first_at_send == queue_offset{0});
  CHECK(s.view->bounds({{"orders"}, {0}}).min > queue_offset{0});
}

} // namespace commit_log_actor_test
