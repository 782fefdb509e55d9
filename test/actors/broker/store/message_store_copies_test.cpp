#include <doctest/doctest.h>
#include <random>

#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "messages/codec/crc32.hpp"
#include "support/copying_stage.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace message_store_copies_test {

using namespace cafmq;
using cafmq::test::batch_of;
using cafmq::test::numbered;
using namespace cafmq::test::copies;

TEST_CASE("D8: a copy has every byte, offset and epoch of the log, whatever the pieces' sizes") {
  stage master;
  for (int i = 0; i < 200; ++i)
    master.send(batch_of("orders", i % 3, numbered(i, i + 1 + i % 5)));
  for (const auto bytes_max : {1, 700, 100'000}) {
    copying_stage slave;
    slave.follow(master, bytes_max);
    check_same(master, slave);
  }
}

TEST_CASE("D33: a slave follows a master whose log differs in one bit, but not in two") {
  stage master;
  master.send(batch_of("orders", 0, numbered(0, 5)));
  copying_stage slave;
  slave.follow(master);
  const auto other = master.store->view()->compare(slave.store->extent());
  const auto common = master.store->view()->read_log(other.common_end + -other.common_bytes, 1000);
  REQUIRE(common);
  std::vector bytes(common->bytes.span().begin(), common->bytes.span().end());
  begin_copy how;
  how.keep_until = other.common_end;
  how.common_bytes = other.common_bytes;
  how.epochs = other.log.epochs;
  bytes.at(5) ^= 1;
  how.common_crc = crc32(bytes);
  CHECK(slave.store->begin_copy(how));
  bytes.at(6) ^= 1;
  how.common_crc = crc32(bytes);
  CHECK_FALSE(slave.store->begin_copy(how));
}

TEST_CASE("D8: a slave goes on where it was, after a clean stop and after a crash") {
  stage master;
  copying_stage slave;
  for (int round = 0; round < 6; ++round) {
    for (int i = 0; i < 30; ++i)
      master.send(batch_of("orders", i % 2, {"round " + std::to_string(round)}));
    if (round % 3 == 1) REQUIRE(slave.store->close());
    if (round % 3 > 0) slave.open_copy();
    CHECK(slave.begin(master) == (round == 0 ? copy_plan::how::begin_anew : copy_plan::how::go_on));
    while (slave.take(master, 900)) {
    }
    check_same(master, slave);
  }
}

TEST_CASE("a slave goes on though the disk has damaged a message that it and its master have") {
  for (const auto damages_master : {true, false}) {
    stage master;
    copying_stage slave;
    for (int i = 10; i < 40; ++i)
      master.send(batch_of("orders", 0, {"common " + std::to_string(i)}));
    slave.follow(master);
    const auto damaged = master.store->end().value / 30 * 12 + 90; // in its body
    auto& one = damages_master ? master : static_cast<stage&>(slave);
    one.directory.flip_bit("commitlog/" + segment_name(0), damaged, 4);
    master.send(batch_of("orders", 0, {"new"}));
    slave.follow(master);
    CHECK(slave.store->end() == master.store->end());
    CHECK(one.store->damage().all().size() == 1); // so that it is mended
  }
}

TEST_CASE("D18: a log that has diverged is cut back to the common part, and goes on from there") {
  copying_stage old_master;
  REQUIRE(old_master.store->lead(0));
  for (int i = 0; i < 50; ++i)
    old_master.send(batch_of("orders", 0, {"common " + std::to_string(i)}));
  copying_stage next;
  next.follow(old_master);
  for (int i = 0; i < 20; ++i) // never copied
    old_master.send(batch_of("orders", i % 2, {"lost " + std::to_string(i)}));
  REQUIRE(next.store->lead(0));
  for (int i = 0; i < 40; ++i)
    next.send(batch_of("orders", i % 3, {"new " + std::to_string(i)}));

  old_master.open_copy();
  CHECK(old_master.begin(next) == copy_plan::how::go_on);
  while (old_master.take(next, 900)) {
  }
  check_same(next, old_master);
  CHECK(old_master.bodies("orders", 0).size() == 50 + 14);
}

TEST_CASE(
  "D18: many changes of the master, each with an end that was not copied, leave equal logs") {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    std::mt19937 chance{seed};
    std::vector<std::unique_ptr<copying_stage>> members;
    for (int i = 0; i < 3; ++i)
      members.push_back(std::make_unique<copying_stage>());
    std::size_t master = 0;
    REQUIRE(members[0]->store->lead(0));
    for (int change = 0; change < 8; ++change) {
      for (std::size_t i = 0; i < members.size(); ++i)
        if (i != master && chance() % 3 > 0)
          members[i]->begin(*members[master]);
        else if (i != master)
          members[i]->follow(*members[master]);
      const auto messages = chance() % 60;
      for (unsigned i = 0; i < messages; ++i)
        members[master]->send(
          batch_of("orders", static_cast<int>(chance() % 3), numbered(0, 1 + chance() % 4)));
      const auto next = chance() % members.size();
      if (next == master) continue;
      members[next]->begin(*members[master]);
      const auto pieces = chance() % 20;
      for (unsigned i = 0; i < pieces && members[next]->take(*members[master], 500); ++i) {
      }
      if (chance() % 2 == 0) members[next]->open_copy();
      master = next;
      REQUIRE(members[master]->store->lead(0));
    }
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (i == master) continue;
      members[i]->follow(*members[master]);
      check_same(*members[master], *members[i]);
    }
  }
}

TEST_CASE("a slave that was away for longer than messages are kept begins where the log begins") {
  stage master;
  master.config.file_reserved_time = std::chrono::hours{0};
  master.open();
  copying_stage slave;
  master.send(batch_of("orders", 0, numbered(0, 5)));
  slave.follow(master);
  for (int i = 5; i < 200; ++i)
    master.send(batch_of("orders", 0, numbered(i, i + 1)));
  REQUIRE(master.store->clean(master.now, 4));
  master.flush(true);
  REQUIRE(master.store->clean(master.now, 4));
  REQUIRE(master.store->begin().value > 0);
  master.send(batch_of("orders", 0, {"last"}));
  CHECK(slave.begin(master) == copy_plan::how::begin_anew);
  while (slave.take(master, 900)) {
  }
  check_same(master, slave);
  const local_queue queue{{"orders"}, {0}};
  CHECK(slave.store->view()->bounds(queue).min == master.store->view()->bounds(queue).min);
}

TEST_CASE("a topic that was deleted at the master is deleted at the slave, and may come again") {
  stage master;
  copying_stage slave;
  master.send(batch_of("orders", 0, numbered(0, 30)));
  master.send(batch_of("bills", 0, numbered(0, 5)));
  slave.follow(master);
  REQUIRE(master.store->remove_topic({"orders"}));
  master.send(batch_of("orders", 0, {"new life"}));
  slave.follow(master);
  CHECK(slave.bodies("orders", 0) == std::vector<std::string>{"new life"});
  CHECK(slave.bodies("bills", 0).size() == 5);
  copying_stage late;
  late.follow(master);
  check_same(master, late);
}

TEST_CASE("what the master holds back is seen by its consumers when it is confirmed, not before") {
  stage master;
  master.store->hold_back(true);
  master.send(batch_of("orders", 0, numbered(0, 3)));
  const auto first = master.store->end();
  master.send(batch_of("orders", 0, numbered(3, 5)));
  const auto queue = local_queue{{"orders"}, {0}};
  CHECK(master.bodies("orders", 0).empty());
  CHECK(master.store->view()->bounds(queue).max.value == 0);
  master.store->confirm(first);
  CHECK(master.bodies("orders", 0) == numbered(0, 3));
  CHECK(master.store->view()->bounds(queue).max.value == 3);
  copying_stage slave;
  slave.follow(master); // a slave copies what is not confirmed: else nothing ever would be
  CHECK(slave.bodies("orders", 0) == numbered(0, 5));
  master.store->confirm(master.store->end());
  CHECK(master.bodies("orders", 0) == numbered(0, 5));
}

TEST_CASE(
  "a consumer that is ahead of what a new master may show waits, and goes on where it was") {
  stage master;
  master.store->hold_back(true);
  master.send(batch_of("orders", 0, numbered(0, 3)));
  local_pull pull;
  pull.topic = {"orders"};
  pull.count_max = 10;
  pull.from = {2};
  const auto waits = master.store->view()->read(pull);
  REQUIRE(waits);
  CHECK(waits->status == pull_status::no_new_message);
  CHECK(waits->next.value == 2);
  pull.from = {4}; // the log has never had these
  CHECK(master.store->view()->read(pull)->status == pull_status::offset_illegal);
  master.store->confirm(master.store->end());
  pull.from = {2};
  CHECK(master.store->view()->read(pull)->count == 1);
}

TEST_CASE("unconfirmed messages that a truncation keeps are shown when they are confirmed") {
  stage replica;
  replica.store->hold_back(true);
  replica.send(batch_of("orders", 0, numbered(0, 3)));
  const auto common = replica.store->end();
  replica.send(batch_of("orders", 0, numbered(3, 5)));
  begin_copy how;
  how.keep_until = common;
  REQUIRE(replica.store->begin_copy(how));
  CHECK(replica.bodies("orders", 0).empty());
  REQUIRE(replica.store->lead(7));
  replica.send(batch_of("orders", 0, numbered(5, 6)));
  replica.store->confirm(common);
  CHECK(replica.bodies("orders", 0) == numbered(0, 3));
}

TEST_CASE("a burst that a slave has copied survives a failed sync") {
  stage master;
  master.store->hold_back(true);
  REQUIRE(master.store->append(batch_of("orders", 0, numbered(0, 3)), master.now));
  REQUIRE(master.store->commit());
  master.store->publish(master.now);
  const auto end = master.store->end();
  const auto piece = master.store->view()->read_log({0}, 4096);
  REQUIRE(piece);
  CHECK(std::ssize(piece->bytes.span()) == end.value);
  master.directory.now.syncs_fail = true;
  const auto job = master.store->start_sync();
  master.store->finish_flush(job, sync(job).error());
  CHECK(master.store->end() == end);
  CHECK(master.store->synced_end() < end);
  CHECK(master.bodies("orders", 0).empty());
  master.directory.now.syncs_fail = false;
  REQUIRE(master.store->probe());
  CHECK(master.store->synced_end() == end);
  master.store->confirm(end);
  CHECK(master.bodies("orders", 0) == numbered(0, 3));
}

TEST_CASE("M6: consumers of old messages are sent to the slave, those of new ones stay") {
  stage master;
  master.store->send_old_reads_to(1, 5000);
  for (int i = 0; i < 100; ++i)
    master.send(batch_of("orders", 0, numbered(i, i + 1)));
  local_pull pull;
  pull.topic = {"orders"};
  pull.count_max = 1;
  CHECK(master.store->view()->read(pull)->suggested_member == 1);
  pull.from = {99};
  CHECK(master.store->view()->read(pull)->suggested_member == 0);
}

namespace {

/// The master has lost the last two messages of a queue without a trace, and given the first of
/// their offsets to a new one. The slave still has them.
struct reused_offset_stage {
  stage master;
  copying_stage slave;
  log_position lost, behind;

  explicit reused_offset_stage(int kept) {
    master.send(batch_of("payments", 0, {"before"}));
    if (kept > 0) master.send(batch_of("orders", 0, numbered(0, kept)));
    lost = master.store->end();
    master.send(batch_of("orders", 0, {"lost 1", "lost 2"}));
    behind = master.store->end();
    master.send(batch_of("payments", 0, {"behind"}));
    slave.follow(master);
    master.store.reset();
    const std::vector<std::uint8_t> zeros(static_cast<std::size_t>(behind - lost));
    REQUIRE(
      master.directory.open("commitlog/" + segment_name(0)).value()->write(lost.value, zeros));
    const auto units = master.directory.files("consumequeue/orders/0");
    REQUIRE(units);
    for (const auto& file : *units)
      REQUIRE(master.directory.remove("consumequeue/orders/0/" + file.name));
    master.open();
    master.send(batch_of("orders", 0, {"new"}));
    REQUIRE(master.store->view()->bounds({{"orders"}, {0}}).max.value == kept + 1);
  }
};

std::vector<std::string> set_aside_in(stage& one) {
  std::vector<std::string> bodies;
  const auto files = truncated_files(one.directory);
  REQUIRE(files);
  for (const auto& file : *files) {
    CHECK(file.was_acknowledged);
    const auto text = one.directory.read_small(file.path).value().value();
    const std::vector<std::uint8_t> bytes{text.begin(), text.end()};
    for_each_truncated(bytes, [&](const record_view& record) { bodies.emplace_back(record.body); });
  }
  return bodies;
}

} // namespace

TEST_CASE("D24: a master sets aside the repaired messages of a queue that has begun again") {
  reused_offset_stage s{0};
  s.slave.follow(s.master);
  const auto sound = s.slave.store->view()->read_log(s.lost, std::int32_t(s.behind - s.lost));
  REQUIRE(sound);
  REQUIRE(s.master.store->heal(s.lost, sound->bytes.span()) == s.behind);
  CHECK(set_aside_in(s.master) == std::vector<std::string>{"lost 1", "lost 2"});
  CHECK(s.master.store->view()->damage().empty());
  check_same(s.master, s.slave);
  s.master.open();
  CHECK(s.master.bodies("orders", 0) == std::vector<std::string>{"new"});
}

TEST_CASE("D24: a slave sets aside the messages whose offsets its master has given again") {
  reused_offset_stage s{3};
  s.slave.begin(s.master);
  const auto next = s.master.store->view()->read_log(s.slave.store->end(), 1000);
  REQUIRE_FALSE(s.slave.store->append_copy(*next, s.slave.now));
  s.slave.store->confirm(s.slave.store->end());
  const auto own = s.slave.store->extent();
  REQUIRE(own.end + -own.doubtful_bytes == s.lost);
  begin_copy again;
  again.keep_until = s.lost;
  again.epochs = s.master.store->extent().epochs;
  again.is_redundant = true; // as when the master's damage lies far before its end
  REQUIRE(s.slave.store->begin_copy(again));
  CHECK(set_aside_in(s.slave) == std::vector<std::string>{"lost 1", "lost 2", "behind"});
  s.slave.follow(s.master);
  CHECK(s.slave.bodies("orders", 0).back() == "new");
}

TEST_CASE("a slave refuses a master that describes an impossible log") {
  copying_stage slave;
  begin_copy how;
  how.is_anew = true;
  how.epochs = {{1, {0}}};
  SUBCASE("epochs out of order") { how.epochs = {{2, {0}}, {1, {100}}}; }
  SUBCASE("a negative begin") { how.begin = {-1}; }
  SUBCASE("a negative offset") { how.queue_starts = {{{{"orders"}, {0}}, {-5}, {}}}; }
  const auto begun = slave.store->begin_copy(how);
  REQUIRE_FALSE(begun);
  CHECK(code_of(begun.error()) == errc::invalid_parameter);
  slave.open_copy();
}

TEST_CASE("a slave refuses a record that no log can hold") {
  stage master;
  copying_stage slave;
  slave.follow(master);
  std::string body = "body";
  queue_offset offset{0};
  SUBCASE("a negative offset") { offset = {-3}; }
  SUBCASE("larger than a segment") {
    body.resize(static_cast<std::size_t>(slave.config.mapped_file_size_commit_log), 'x');
    const std::vector<std::uint8_t> rest(body.size(), 1); // so that the next segment is due
    auto damaged = test::piece({0}, rest);
    damaged.is_damaged = true;
    REQUIRE(slave.store->append_copy(damaged, slave.now));
    slave.store->publish(slave.now);
  }
  const auto end = slave.store->end();
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, {.topic = "orders", .body = body, .properties = {}});
  stamp_record(bytes, {{0}, offset, end, slave.now, 0, 0});
  const auto taken = slave.store->append_copy(test::piece(end, bytes), slave.now);
  REQUIRE_FALSE(taken);
  CHECK(code_of(taken.error()) == errc::store_corrupt);
  CHECK_FALSE(slave.store->has_burst());
}

TEST_CASE("a slave whose index fails within a piece leaves no burst open for the probe") {
  stage master;
  copying_stage slave;
  slave.follow(master);
  std::vector<std::uint8_t> bytes;
  for (const auto& [queue, offset] : {std::pair{0, 0}, {1, 7}}) { // the second publishes the first
    const auto at = bytes.size();
    const auto draft = batch_of("orders", queue, {"body"}).drafts;
    bytes.insert(bytes.end(), draft.span().begin(), draft.span().end());
    stamp_record(std::span{bytes}.subspan(at),
                 {{queue}, {offset}, {static_cast<std::int64_t>(at)}, slave.now, 0, 0});
  }
  slave.directory.now.refused_below = "index";
  CHECK_FALSE(slave.store->append_copy(test::piece({0}, bytes), slave.now));
  REQUIRE(slave.store->is_broken());
  REQUIRE_FALSE(slave.store->has_burst());
  slave.directory.now.refused_below.clear();
  CHECK(slave.store->probe());
}

} // namespace message_store_copies_test
