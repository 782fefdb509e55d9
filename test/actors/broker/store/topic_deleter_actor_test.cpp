#include "support/log_stage.hpp"

namespace topic_deleter_actor_test {

using namespace cafmq;
using test::batch_of;
using test::log_stage;

TEST_CASE(
  "topic_deleter: while a topic is deleted, other topics take messages, and it takes none") {
  log_stage s{flush_disk_type::async_flush};
  REQUIRE(s.send(batch_of("bills", 0, {"gone"})));
  std::int64_t stored_at_removal = -1;
  s.directory.now.on_remove = [&](const std::string&) {
    if (stored_at_removal < 0) stored_at_removal = s.stored();
  };
  caf::anon_send(s.log, remove_queues{{"bills"}});
  caf::anon_send(s.log, batch_of("bills", 0, {"refused"}));
  REQUIRE(s.send(batch_of("orders", 0, {"meanwhile"})));
  CHECK(stored_at_removal == 1);
  CHECK(s.directory.files("consumequeue/bills/0")->empty());
  REQUIRE(s.system.ask<log_synced>(s.log, sync_log{}));
  s.cut_power();
  CHECK(test::bodies_in(*s.view, "bills", 0).empty());
  CHECK(s.bodies() == std::vector<std::string>{"meanwhile"});
}

TEST_CASE(
  "topic_deleter: a slave that deletes a topic holds only the records that depend on that") {
  log_stage master{flush_disk_type::async_flush};
  log_stage slave{flush_disk_type::async_flush};
  const auto send = [&](const char* topic, const char* body) {
    const auto from = master.view->extent().end;
    REQUIRE(master.send(batch_of(topic, 0, {body})));
    return append_copy{master.view->read_log(from, 100'000).value()};
  };
  const auto old = send("bills", "old");
  begin_copy how;
  how.is_anew = true;
  how.epochs = master.view->extent().epochs;
  REQUIRE(slave.system.ask<log_extent>(slave.log, how));
  REQUIRE(slave.system.ask<copy_appended>(slave.log, old));
  const auto end = master.view->extent().end;
  REQUIRE(master.system.ask<queues_removed>(master.log, remove_queues{{"bills"}}));
  std::int64_t stored_at_removal = -1;
  slave.directory.now.on_remove = [&](const std::string&) { stored_at_removal = slave.stored(); };
  bool can_delete = true;
  SUBCASE("on a sound disk") {}
  SUBCASE("on a failing one") {
    slave.directory.now.refused_below = "config/deleted";
    can_delete = false;
  }
  caf::anon_send(slave.log, append_copy{{end, {}, end, {}, false, {{{"bills"}, end}}}});
  caf::anon_send(slave.log, send("orders", "meanwhile"));
  CHECK(bool{slave.system.ask<copy_appended>(slave.log, send("bills", "new"))} == can_delete);
  CHECK(stored_at_removal == (can_delete ? 1 : -1));
  REQUIRE(slave.system.ask<log_extent>(slave.log, lead_log{2, copy_rule::none}));
  CHECK(test::bodies_in(*slave.view, "bills", 0)
        == std::vector<std::string>{can_delete ? "new" : "old"});
}

} // namespace topic_deleter_actor_test
