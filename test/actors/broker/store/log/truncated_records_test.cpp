#include <doctest/doctest.h>

#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "messages/codec/timer_mark.hpp"
#include "messages/transactions.hpp"
#include "runtime/storage/truncated_store.hpp"
#include "support/retention_stage.hpp"

namespace truncated_records_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

namespace {

struct truncation_stage : retention_stage {
  caf::expected<void> truncate(log_position end, bool is_anew = false) {
    return store->begin_copy({end, 0, 0, store->extent().epochs, is_anew, {}, {}, {}});
  }
  std::vector<send_batch> resent() {
    std::vector<send_batch> result;
    REQUIRE(read_truncated(directory, [&](const truncated_message& one) {
      if (one.again.topic.value != "filler") result.push_back(one.again);
    }));
    return result;
  }
  texts set_aside() {
    texts result;
    for (const auto& one : resent())
      result.emplace_back(check_record(one.drafts.span()).record.body);
    return result;
  }
};

} // namespace

TEST_CASE("D24: whatever a replica truncates is set aside first") {
  for (int kept = 0; kept < 80; kept += 3) {
    CAPTURE(kept);
    truncation_stage stage;
    std::vector<log_position> positions;
    for (const auto& body : numbered(0, 80))
      positions.push_back(stage.put("orders", body).first_position);
    REQUIRE(stage.truncate(positions[static_cast<std::size_t>(kept)]));
    stage.directory.lose_unsynced();
    CHECK(stage.set_aside() == numbered(kept, 80));
    CHECK(stage.store->stalls({}, stage.now, 0).at(0).kind == store_alert::truncated);
  }
}

TEST_CASE_FIXTURE(truncation_stage, "D24: what the master has expired is not set aside") {
  put("orders", "common");
  begin_copy how;
  how.keep_until = put("orders", "only here").first_position;
  how.epochs = store->extent().epochs;
  how.is_anew = true;
  how.begin = {65'536};
  REQUIRE(store->begin_copy(how));
  CHECK(set_aside() == texts{"only here"});
}

TEST_CASE_FIXTURE(truncation_stage, "D24: a second truncation replaces nothing of the first") {
  put("orders", "common");
  for (const auto* body : {"one", "two"}) {
    REQUIRE(truncate(put("orders", body).first_position));
    open();
  }
  CHECK(set_aside() == texts{"one", "two"});
}

TEST_CASE_FIXTURE(truncation_stage, "D24: damaged first bytes do not make set-aside records old") {
  const auto first = put("orders", "damaged").first_position;
  const auto second = put("orders", "sound");
  const std::vector<std::uint8_t> zeros(16);
  REQUIRE(directory.open("commitlog/" + segment_name(0)).value()->write(first.value, zeros));
  REQUIRE(truncate(first));
  CHECK(truncated_files(directory).value().at(0).stored == second.store_timestamp);
  CHECK(set_aside() == texts{"sound"});
}

TEST_CASE_FIXTURE(truncation_stage, "D24: nothing is truncated while it cannot be set aside") {
  put("orders", "only copy");
  directory.now.refused_below = truncated_folder;
  CHECK_FALSE(truncate({0}));
  CHECK_FALSE(truncate({0}, true));
  CHECK(all("orders") == texts{"only copy"});
}

TEST_CASE_FIXTURE(truncation_stage, "D24: a discarded log is sent again with what still waits") {
  const auto due = now + 300 * day_ms;
  put_timer("retained", due);
  expire();
  put_timer("delivered", now);
  put("orders", "delivered");
  put(timer_marks_topic, to_text(timer_mark{}));
  std::string group;
  append_property(group, "PGROUP", "shop");
  put_waiting(half_topic, "open", group);
  REQUIRE(truncate({0}, true));
  CHECK(store->retained_bytes() == 0);
  REQUIRE(set_aside() == texts{"retained", "delivered", "open"});
  const auto batches = resent();
  CHECK(wish_of(check_record(batches[0].drafts.span()).record.properties, now).due == due);
  CHECK(batches[2].half);
  CHECK(batches[2].producer_group.value == "shop");
  for (const auto& one : batches)
    CHECK(one.topic.value == "orders");
  open();
  CHECK(all("orders").empty());
}

TEST_CASE_FIXTURE(truncation_stage,
                  "truncation: an unacknowledged end needs no operator, and expires") {
  store->hold_back(true);
  put("orders", "confirmed");
  store->confirm(store->end());
  REQUIRE(truncate(put("orders", "in flight").first_position));
  CHECK(set_aside() == texts{"in flight"});
  CHECK(store->stalls({}, now, 0).empty());
  now += 31 * day_ms;
  clean();
  CHECK(set_aside().empty());
}

TEST_CASE_FIXTURE(truncation_stage, "truncation: what a lossy cut removes is reported, and stays") {
  store->hold_back(true);
  put("orders", "confirmed");
  store->confirm(store->end());
  REQUIRE(truncate(put("orders", "in doubt").first_position));
  REQUIRE(store->lead(100));
  put("orders", "later");
  REQUIRE(store->lead(101));
  store->note_lossy_cuts({{101, now}});
  CHECK(store->stalls({}, now, 0).empty());
  store->note_lossy_cuts({{100, now}});
  CHECK(store->stalls({}, now, 0).size() == 1);
  now += 31 * day_ms;
  clean();
  CHECK(set_aside() == texts{"in doubt"});
}

TEST_CASE("D24: a replica refuses a master that lacks what was acknowledged") {
  const log_extent own{{0}, {900}, {{1, {0}}}, 0, {800}};
  const auto master = [](std::int64_t end, std::int64_t common) {
    followed_log result;
    result.log = {{0}, {end}, {{2, {0}}}};
    result.common_end = {common};
    return result;
  };
  CHECK_FALSE(loses_to_stale_master(own, master(800, 800), true));
  CHECK(loses_to_stale_master(own, master(5'000, 700), true));
  CHECK_FALSE(loses_to_stale_master(own, master(700, 700), false));
  CHECK(loses_to_stale_master(own, master(0, -1), false));
}

TEST_CASE("copy_plan: a slave that was away for longer than the retention begins again") {
  const log_extent own{{0}, {900}, {{1, {0}}, {2, {500}}}, 0, {900}};
  followed_log master;
  master.log = {{4096}, {5'000}, {{1, {0}}, {2, {500}}, {3, {1'000}}}};
  master.common_end = own.end;
  CHECK(plan_copy(own, master, follow_mode::follow, false).next == copy_plan::how::begin_anew);
  CHECK_FALSE(loses_to_stale_master(own, master, true));
}

TEST_CASE("D24: a log is dropped as expired only if the master's epochs prove that it is a copy") {
  const log_extent own{{0}, {900}, {{1, {0}}}, 0, {900}};
  followed_log master;
  master.log = {{4096}, {5'000}, {{1, {0}}, {3, {1'000}}}};
  master.common_end = own.end;
  CHECK(plan_copy(own, master, follow_mode::follow, false).is_redundant);
  master.common_end = {-1};
  master.log.epochs = {{3, {1'000}}}; // the earlier ones are forgotten
  CHECK(plan_copy(own, master, follow_mode::follow, false).next == copy_plan::how::begin_anew);
  CHECK_FALSE(plan_copy(own, master, follow_mode::follow, false).is_redundant);
  master.log.epochs = {{3, {0}}}; // it began with an empty disk
  CHECK(plan_copy(own, master, follow_mode::follow, false).next == copy_plan::how::refuse);
  CHECK_FALSE(plan_copy(own, master, follow_mode::follow, true).is_redundant);
  CHECK(loses_to_stale_master(own, master, true));
}

TEST_CASE("D24: a damaged end is replaced only from a log that has all of it, undamaged") {
  const log_extent own{{0}, {900}, {{1, {0}}}, 400};
  const auto can_replace = [&](std::int64_t begin, std::int64_t common, std::int64_t doubtful) {
    followed_log other;
    other.log = {{begin}, {1'000}, own.epochs, doubtful};
    other.common_end = {common};
    return can_replace_damaged_end(own, other);
  };
  CHECK(can_replace(500, 900, 100));
  CHECK_FALSE(can_replace(501, 900, 100));
  CHECK_FALSE(can_replace(500, 899, 100));
  CHECK_FALSE(can_replace(500, 900, 101));
}

} // namespace truncated_records_test
