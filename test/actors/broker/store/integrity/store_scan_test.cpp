#include <doctest/doctest.h>

#include "actors/broker/store/integrity/key_index_scan.hpp"
#include "actors/broker/store/integrity/retained_repair.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/store_scan.hpp"
#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/java_hash.hpp"
#include "support/retention_stage.hpp"

namespace store_scan_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

/// A closed store of two segments with `count` messages in each of two queues.
struct scanned_store : retention_stage {
  static constexpr int count = 16;
  std::vector<send_receipt> receipts; ///< of queue 0
  std::map<std::string, faulty_directory::file_copy> original;

  scanned_store() {
    for (const auto& body : numbered(0, count)) {
      now += 700;
      receipts.push_back(send(batch_of("orders", 0, {body})));
      send(batch_of("other", 0, {body}, "late"));
    }
    keep();
  }
  void keep() {
    REQUIRE(store->close());
    store.reset();
    original = directory.copy_files();
  }
  void open_flipped(const std::string& path, std::int64_t at, int bit) {
    store.reset();
    for (const auto& [name, content] : directory.copy_files())
      directory.erase(name);
    for (const auto& [name, content] : original)
      directory.put(name, content);
    directory.flip_bit(path, at, bit);
    open();
  }
  std::int64_t used(const std::string& path) const {
    return std::ssize(without_trailing_zeros(original.at(path).bytes));
  }
  /// Returns the number of steps.
  int scan(std::int64_t budget = 1'000) {
    int steps = 0;
    for (const auto pass = store->begin_scan(); !pass->is_over(); ++steps) {
      pass->step(budget);
      pass->commit();
    }
    store->save_repairs();
    return steps;
  }
  void restart() {
    REQUIRE(store->close());
    open();
  }
  std::int64_t repairs() const {
    const auto& found = *store->contents()->integrity;
    return found.repaired_entries + found.repaired_files;
  }
  /// Returns how many queries have reported corruption. The others must find their message.
  int unknown_keys() {
    int unknown = 0;
    for (const auto* topic : {"orders", "other"})
      for (int i = 0; i < count; ++i) {
        const auto found = store->view()->query({{topic}, std::to_string(i)});
        bool has_it = false; // a corrupt hash can add another message, as a collision does
        if (found)
          for_each_record(found->records.span(), [&](const record_view& one) {
            has_it |= one.topic == topic && one.offset.value == i;
          });
        REQUIRE((found ? has_it : code_of(found.error()) == errc::store_corrupt));
        unknown += found ? 0 : 1;
      }
    return unknown;
  }
  bool finds_all_keys() {
    for (int i = 0; i < count; ++i) {
      const auto time = receipts[static_cast<std::size_t>(i)].store_timestamp;
      const auto key = "key-body " + std::to_string(i);
      const auto word = key.substr(key.find(' ') + 1);
      if (store->view()->query({{"orders"}, word, 32, time, time})->count != 1) return false;
    }
    return store->view()->query({{"other"}, "key-body"})->count == count;
  }
};

TEST_CASE_FIXTURE(scanned_store, "store_scan: an intact store needs no repair, at any step size") {
  open();
  CHECK(scan(1) > 2 * count);
  CHECK(scan(1 << 20) == 1);
  CHECK(repairs() == 0);
  CHECK(store->view()->damage().empty());
  CHECK(finds_all_keys());
}

TEST_CASE_FIXTURE(scanned_store, "D33: a single copy reports a corrupt record, and delivers none") {
  const std::int64_t last = count - 1;
  open();
  const auto end = store->end();
  keep();
  for (const auto& [topic, offset, first, behind] :
       {std::tuple{"orders", std::int64_t{3}, receipts[3].first_position, log_position{}},
        {"other", last, log_position{}, end}}) {
    const std::int64_t size = std::ssize(
      batch_of(topic, 0, {numbered(0, count)[static_cast<std::size_t>(offset)]}).drafts.span());
    const auto begin = behind.value == 0 ? first : behind + -size;
    auto expected = numbered(0, count);
    expected.erase(expected.begin() + offset);
    for (auto at = begin.value; at < begin.value + size; ++at)
      for (const bool scans : {false, true}) {
        CAPTURE(at);
        open_flipped("commitlog/" + segment_name(at / 4096 * 4096), at % 4096,
                     static_cast<int>(at % 8));
        if (scans) scan();
        if (!scans) REQUIRE(all(topic) == expected);
        REQUIRE(store->damage().all() == std::vector{log_gap{begin, begin + size}});
        REQUIRE(all(topic) == expected);
        REQUIRE(store->view()->max({{topic}, {0}}).value == count); // no offset is used again
      }
  }
}

TEST_CASE_FIXTURE(scanned_store, "D33: a corrupt unit loses no message, and is rewritten") {
  for (const auto file : {0, 200}) {
    const auto path = "consumequeue/orders/0/" + segment_name(file);
    for (std::int64_t at = 0; at < std::min<std::int64_t>(used(path) + 20, 200); ++at)
      for (const bool scans : {false, true}) {
        CAPTURE(path);
        CAPTURE(at);
        open_flipped(path, at, static_cast<int>((at + at / 20) % 8));
        if (scans) scan();
        if (!scans) {
          REQUIRE(bodies("orders", 0, 0, {{java_hash("paid")}}) == numbered(0, count));
          scan();
        }
        REQUIRE(store->damage().all().empty());
        restart();
        scan();
        REQUIRE(repairs() == 0);
        REQUIRE(all("orders") == numbered(0, count));
      }
  }
}

TEST_CASE_FIXTURE(scanned_store, "D33: a tag filter skips no message whose code is overwritten") {
  const auto file = directory.open("consumequeue/orders/0/" + segment_name(0));
  for (const int offset : {2, 3, 7})
    REQUIRE((*file)->write(offset * 20 + 16, std::vector<std::uint8_t>(4, offset == 7 ? 0 : 0x55)));
  open();
  CHECK(bodies("orders", 0, 0, {{java_hash("paid")}}) == numbered(0, count));
  CHECK(repairs() == 3);
}

TEST_CASE_FIXTURE(scanned_store, "D33: a corrupt key index hides no key, and a scan repairs it") {
  int reported = 0;
  for (const auto& [name, content] : std::map{original}) {
    if (!name.starts_with("index/")) continue;
    const auto path = name;
    for (std::int64_t at = 0; at < used(path); at += at < 40 ? 1 : 3) {
      CAPTURE(path);
      CAPTURE(at);
      open_flipped(path, at, static_cast<int>(at / 3 % 8));
      const bool is_noticed = unknown_keys() > 0;
      REQUIRE(store->contents()->index.take_corruption() == is_noticed);
      reported += is_noticed ? 1 : 0;
      scan();
      REQUIRE(unknown_keys() == 0);
      REQUIRE(finds_all_keys());
      restart();
      REQUIRE(unknown_keys() == 0);
      REQUIRE(finds_all_keys());
    }
  }
  CHECK(reported > 0);
}

TEST_CASE_FIXTURE(scanned_store, "store_scan: the index of an earlier release gets checksums") {
  REQUIRE(directory.remove("indexChecksums"));
  open();
  CHECK(unknown_keys() == 0);
  scan();
  CHECK(repairs() == 0);
  keep();
  const auto link_of_second_entry = 40 + 4 * config.max_hash_slot_num + 2 * 20 + 19;
  open_flipped(original.lower_bound("index/")->first, link_of_second_entry, 0);
  CHECK(unknown_keys() > 0);
}

TEST_CASE_FIXTURE(scanned_store, "store_scan: a repaired record keeps its keys over a restart") {
  open();
  const auto position = receipts[3].first_position;
  const auto copy = store->view()->read_log(position, 1);
  keep();
  directory.flip_bit("commitlog/" + segment_name(0), position.value + 20, 0);
  directory.flip_bit("commitlog/" + segment_name(0), position.value + 21, 0);
  REQUIRE(directory.remove("index"));
  open();
  REQUIRE_FALSE(finds_all_keys());
  REQUIRE(store->heal(position, copy->bytes.span()));
  restart();
  CHECK(finds_all_keys());
}

TEST_CASE_FIXTURE(scanned_store, "D33: a retained file is rebuilt, or its record is repaired") {
  open();
  const auto timer = put_timer("late", now + 300 * day_ms).first_position;
  const auto copy = store->view()->read_log(timer, 1);
  expire();
  keep();
  const auto path = original.lower_bound("retained/")->first;
  const auto size = std::ssize(original.at(path).bytes);
  for (std::int64_t at = 0; at < size; ++at) {
    CAPTURE(at);
    open_flipped(path, at, static_cast<int>(at % 8));
    scan();
    if (at >= size - std::ssize(copy->bytes.span())) {
      REQUIRE(all(timer_topic).empty());
      REQUIRE(store->view()->damage().size() == 1);
      REQUIRE(store->heal(timer, copy->bytes.span()));
    }
    REQUIRE(store->view()->damage().empty());
    REQUIRE(all(timer_topic) == texts{"late"});
    REQUIRE(directory.copy_files().at(path).bytes == original.at(path).bytes);
  }
}

TEST_CASE_FIXTURE(scanned_store, "D33: a corrupt due time in a unit moves no timer") {
  open();
  const auto due = now + day_ms;
  put_timer("first", due);
  put_timer("second", due);
  keep();
  open_flipped("consumequeue/" + std::string{timer_topic} + "/0/" + segment_name(0), 16, 0);
  std::vector<std::int64_t> codes;
  store->view()->codes({{std::string{timer_topic}}, {0}}, {0},
                       [&](queue_offset, std::int64_t code) { codes.push_back(code); });
  CHECK(codes == std::vector{due, due});
}

TEST_CASE_FIXTURE(scanned_store, "D33: retention stops at a corrupt pending record that is new") {
  open();
  const auto timer = put_timer("late", now + 300 * day_ms).first_position;
  const auto copy = store->view()->read_log(timer, 1);
  fill();
  flush(true);
  directory.flip_bit("commitlog/" + segment_name(timer.value / 4096 * 4096),
                     timer.value % 4096 + 16, 0);
  now += 4 * day_ms;
  CHECK(code_of(store->clean(now, 4, consumer_positions{groups}).error()) == errc::store_corrupt);
  REQUIRE(store->heal(timer, copy->bytes.span()));
  expire(); // the repair has written to the segment
  CHECK(store->begin() > timer);
  CHECK(all(timer_topic) == texts{"late"});
}

TEST_CASE_FIXTURE(scanned_store, "store_scan: what it reads of a truncated log is no corruption") {
  open();
  const auto pass = store->begin_scan();
  pass->step(1'000);
  pass->commit();
  REQUIRE(store->begin_copy({.keep_until = receipts[1].first_position,
                             .epochs = store->extent().epochs,
                             .begin = {},
                             .queue_starts = {},
                             .deletions = {}}));
  REQUIRE(store->lead(0));
  send(batch_of("orders", 0, numbered(100, 120)));
  pass->step(1'000);
  pass->commit();
  CHECK(pass->is_over());
  CHECK_FALSE(pass->is_complete());
  CHECK(store->damage().all().empty());
  CHECK(repairs() == 0);
}

TEST_CASE_FIXTURE(scanned_store,
                  "D33: a record that an older master passes on corrupt is repaired") {
  open();
  const auto intact = store->view()->read_log({0}, 1'000);
  std::vector<std::uint8_t> bytes{intact->bytes.span().begin(), intact->bytes.span().end()};
  const auto corrupt = receipts[1].first_position;
  bytes[static_cast<std::size_t>(corrupt.value) + 27] ^= 4; // its queue offset
  store_stage<faulty_directory> slave;
  REQUIRE(slave.store->append_copy(piece({0}, bytes), now));
  REQUIRE(slave.store->commit());
  slave.store->publish(now);
  CHECK(slave.store->end().value == std::ssize(bytes));
  REQUIRE(slave.store->heal(corrupt, store->view()->read_log(corrupt, 1)->bytes.span()));
  CHECK(slave.bodies("orders", 0) == numbered(0, 4));
}

TEST_CASE_FIXTURE(retention_stage,
                  "store_view: a read by a key of two words ignores the common one") {
  config.max_hash_slot_num = 10'000;
  config.max_index_num = 10'000;
  open();
  const auto reads_of = [&](const std::string& key) {
    int reads = 0;
    directory.now.on_read = [&] { ++reads; };
    const auto found =
      store->view()->query({.topic = {"prices"}, .key = key, .wants_latest = true});
    directory.now.on_read = nullptr;
    CHECK(found->count == 1);
    return reads;
  };
  std::vector<int> costs;
  for (const auto& [first, end] : {std::pair{0, 100}, {100, 1'000}}) {
    for (int i = first; i < end; ++i) {
      std::string properties;
      append_property(properties, property::keys, "eu item-" + std::to_string(i) + " west");
      put("prices", std::to_string(i), properties);
    }
    flush(true);
    costs.push_back(reads_of("eu item-7 west"));
  }
  CHECK(costs[0] > 0);
  CHECK(costs[1] <= costs[0] + 5);
}

TEST_CASE_FIXTURE(scanned_store, "store_view: records are read up to a corrupt record") {
  open_flipped("commitlog/00000000000000000000", receipts[3].first_position.value + 90, 1);
  const auto read_at = [&](const std::vector<queue_offset>& offsets) {
    std::size_t next = 0;
    return store->view()->read_records({{"orders"}, {0}}, offsets, [&](const record_view& one) {
      CHECK(one.properties.find("key-body " + std::to_string(offsets[next++].value))
            != std::string_view::npos);
    });
  };
  CHECK(read_at({{0}, {2}, {3}, {4}}) == 2);
  CHECK(read_at({{1}, {4}, {count - 1}, {count}}) == 3);
}

TEST_CASE_FIXTURE(scanned_store,
                  "store_scan: a pass goes on across restarts, and then begins anew") {
  open();
  const auto whole = scan(200);
  const auto run = [&](int steps_max) {
    restart();
    const auto pass = store->begin_scan(true);
    int steps = 0;
    for (; steps < steps_max && !pass->is_over(); ++steps) {
      pass->step(200);
      pass->commit();
    }
    pass->position_saver()();
    CHECK(repairs() == 0);
    return steps;
  };
  CHECK(run(whole / 2) == whole / 2);
  CHECK(run(whole) < whole - 2);
  CHECK(store->contents()->integrity->compared_until == 0);
  CHECK(run(2 * whole) == whole);
}

TEST_CASE_FIXTURE(scanned_store, "store_scan: no saved position makes it report corruption") {
  open();
  texts positions{"", "-7", "text", "99999999999999999999"};
  for (const auto& one : receipts)
    for (const auto shift : {0, 1, 100'000})
      positions.push_back(std::to_string(one.first_position.value + shift));
  for (const auto& position : positions) {
    CAPTURE(position);
    REQUIRE(store->contents()->directory.write_small("scanPosition", position));
    const auto pass = store->begin_scan(true);
    pass->step(INT32_MAX);
    pass->commit();
    CHECK(pass->is_complete());
    CHECK(store->damage().all().empty());
    CHECK(repairs() == 0);
  }
}

TEST_CASE_FIXTURE(scanned_store,
                  "store_scan: a restart after the last record repeats only the key index") {
  open();
  const auto bytes_from = [&](const std::string& position) {
    REQUIRE(store->contents()->directory.write_small("scanPosition", position));
    const auto pass = store->begin_scan(true);
    pass->step(INT32_MAX);
    CHECK(pass->is_complete());
    return pass->commit();
  };
  const auto end = std::to_string(store->end().value);
  CHECK(bytes_from(end + " 0") < bytes_from(std::to_string(receipts.back().first_position.value)));
  CHECK(bytes_from(end + " 1024") < bytes_from(end + " 0"));
  CHECK(repairs() == 0);
}

} // namespace store_scan_test
