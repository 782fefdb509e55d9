#include <doctest/doctest.h>

#include "actors/broker/store/sealed/topic_expiry.hpp"
#include "messages/admin/message_queries.hpp"
#include "support/retention_stage.hpp"

namespace topic_expiry_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;
using texts = std::vector<std::string>;

/// "audit" is kept for 90 days, "metrics" for an hour, and other topics for the broker's 72 hours.
struct expiry_stage : retention_stage {
  topic_retentions retentions{{{"audit"}, std::chrono::days{90}}, {{"metrics"}, 1h}};
  log_expiry logged; ///< as a master logs it

  /// At least two rounds: segments go early by the starts that the former round has found.
  void pass(wall_time_ms span) {
    now += span;
    flush(true);
    for (int round = 0; round < 2 || store->cleaned().has_more || store->cleaned().segments > 0;
         ++round) {
      REQUIRE(store->clean(now, 4, consumer_positions{groups, retentions}));
      if (store->cleaned().has_expired) logged = {store->begin(), now};
      const auto& alerts = store->cleaned().dropped;
      dropped.insert(dropped.end(), alerts.begin(), alerts.end());
    }
  }
  void reopen() {
    open();
    store->find_starts(consumer_positions{groups, retentions, logged}, now);
  }
  void put_numbered(std::string_view topic, int from, int to) {
    for (const auto& body : numbered(from, to))
      put(topic, body);
  }
  /// About five segments.
  void flood(std::string_view topic) {
    for (int i = 0; i < 20; ++i)
      put(topic, std::string(850, 'x'));
  }
  queue_bounds bounds(const std::string& topic) { return store->view()->bounds({{topic}, {0}}); }
  std::int64_t search(const std::string& topic, wall_time_ms time) {
    return store->view()->search({{topic}, {0}}, time, time_boundary::lower).value;
  }
  std::int64_t found_by_key(const std::string& topic, const std::string& body) {
    return store->view()->query({{topic}, "id-" + body})->count;
  }
};

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a slice moves no more starts than its budget") {
  const texts topics{"a", "b", "c", "d", "e"};
  for (const auto& topic : topics) {
    retentions[{topic}] = 1h;
    put(topic, "old");
  }
  flush(true);
  now += day_ms;
  const auto moved = [&] {
    return std::ranges::count_if(topics,
                                 [&](const auto& one) { return bounds(one).min.value == 1; });
  };
  const consumer_positions positions{groups, retentions};
  REQUIRE_FALSE(store->begin_clean(now, 4, positions, {}));
  CHECK(store->continue_clean(positions, 2));
  CHECK(moved() == 2);
  put("e", "new");
  CHECK(store->continue_clean(positions, 2));
  CHECK(moved() == 4);
  SUBCASE("to the end") { CHECK_FALSE(store->continue_clean(positions, 2)); }
  SUBCASE("the round is cut short") {}
  REQUIRE(store->finish_clean(positions));
  CHECK(moved() == 5);
  CHECK(store->cleaned().has_expired);
  CHECK(all("e") == texts{"new"});
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a new master finds the starts in slices") {
  const texts topics{"a", "b", "c", "d", "e"};
  for (const auto& topic : topics) {
    retentions[{topic}] = 1h;
    put(topic, "old");
  }
  logged = {{}, now};
  now += day_ms;
  commit("billing", "e", 0);
  const consumer_positions positions{groups, retentions, logged};
  store->begin_finding_starts(positions, now);
  store->continue_finding_starts(positions, 2);
  CHECK(store->is_finding_starts());
  CHECK(all("b").empty());
  CHECK(all("c") == texts{"old"});
  put("e", "new");
  while (store->is_finding_starts())
    store->continue_finding_starts(positions, 2);
  CHECK(all("e") == texts{"new"});
  pass(0);
  REQUIRE(dropped.size() == 1);
  CHECK(dropped.front().messages == 1);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a round reads records only where a start moves") {
  const auto begin = now;
  constexpr std::int64_t count = 300;
  for (std::int64_t i = 0; i < count; ++i, now += 1'000)
    put("metrics", "sample");
  const consumer_positions positions{groups, retentions};
  auto& queue = *store->contents()->queues.find("metrics", {0});
  const auto reads_for = [&](std::int64_t expired) {
    const auto time = begin + hour_ms + expired * 1'000 - 500;
    const auto reads = move_start(*store->contents(), queue, {}, positions, clock_jumps{}, time);
    REQUIRE(first_kept(queue).value == expired);
    return reads;
  };
  for (const std::int64_t expired : {0, 7, 200, 3, 299, 300, 0, 300, 64, 65}) {
    CAPTURE(expired);
    CHECK(reads_for(expired) <= 18);
    CHECK(reads_for(expired) == 0);
  }
  CHECK(reads_for(66) == 1);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a deletion of segments moves the starts in slices") {
  const texts topics{"a", "audit", "b", "c"};
  for (const auto& topic : topics)
    put(topic, "old");
  const auto old_end = store->end();
  bool is_early = false;
  texts usual; // what the topics with the broker's retention keep
  const auto delete_files = [&] {
    flood("metrics");
    flush(true);
    now += is_early ? day_ms : 4 * day_ms;
    const consumer_positions positions{groups, retentions};
    if (is_early) REQUIRE(store->clean(now, 4, positions));
    REQUIRE(store->begin_clean(now, 4, positions, {}));
    store->run_clean();
    const auto removal = store->begin_removal(positions);
    REQUIRE((removal == nullptr) == (directory.now.used_percent > 0));
    if (removal) removal();
  };
  bool crashes = false;
  SUBCASE("by age") {}
  SUBCASE("by age, with a crash") { crashes = true; }
  SUBCASE("by age, on a nearly full disk") { directory.now.used_percent = 87; }
  SUBCASE("early") { is_early = true; }
  SUBCASE("early, with a crash") { is_early = crashes = true; }
  if (is_early) usual = {"old"};
  delete_files();
  const consumer_positions positions{groups, retentions};
  const auto moved = [&] {
    return std::ranges::count_if(topics, [&](const auto& one) {
      return store->contents()->queues.find(one, {0})->units.min().value == 1;
    });
  };
  REQUIRE(store->continue_clean(positions, 2));
  CHECK(moved() == 2);
  CHECK(store->begin().value == 0);
  CHECK(all("a") == usual);
  CHECK(all("audit") == texts{"old"});
  CHECK(all("b") == texts{"old"});
  for (const auto& topic : topics)
    put(topic, "new");
  flush(true);
  if (crashes) {
    reopen();
  } else {
    while (store->continue_clean(positions, 2)) {
    }
    CHECK(moved() == 4);
    REQUIRE(store->finish_clean(positions));
  }
  CHECK(store->begin() >= old_end);
  usual.emplace_back("new");
  for (const auto& topic : topics)
    CHECK(all(topic) == (topic == "audit" ? texts{"old", "new"} : usual));
}

TEST_CASE_FIXTURE(expiry_stage,
                  "topic_expiry: a long retention does not keep other topics' bytes") {
  std::vector<send_receipt> sent;
  sent.reserve(3);
  for (const auto& body : numbered(0, 3)) {
    sent.push_back(put("audit", body));
    flood("orders");
  }
  fill();
  pass(4 * day_ms);
  REQUIRE(store->begin() > sent.back().first_position);
  CHECK(store->retained_bytes() < 2'000);
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    if (restarts) reopen();
    CHECK(all("orders").empty());
    CHECK(all("audit") == numbered(0, 3));
    CHECK(bodies("audit", 0, 2) == numbered(2, 3));
    const auto kept = bounds("audit");
    CHECK(kept.min.value == 0);
    CHECK(kept.max.value == 3);
    CHECK(kept.min_timestamp == sent.front().store_timestamp);
    CHECK(kept.max_timestamp == sent.back().store_timestamp);
    CHECK(search("audit", 1) == 0);
    CHECK(search("audit", sent[1].store_timestamp) == 1);
    CHECK(search("audit", now) == 3);
    CHECK(found_by_key("audit", "body 1") == 1);
    CHECK(store->view()->view_message(sent[1].first_position));
  }
  CHECK(put("audit", "body 3").first_offset.value == 3);
  CHECK(all("audit") == numbered(0, 4));
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a deleted topic is freed, and the others stay") {
  flood("orders");
  flood("orders");
  flood("runaway");
  const auto kept = all("orders");
  REQUIRE(store->copy_deletions({{{"runaway"}, store->end()}}));
  pass(1'000);
  CHECK(store->begin().value == 0); // it is not worth the copying yet
  directory.now.used_percent = 80;
  pass(1'000);
  CHECK(store->end() - store->begin() <= 4'096);
  CHECK(store->retained_bytes() < store->end().value * 3 / 4);
  reopen();
  CHECK(all("orders") == kept);
  CHECK(all("runaway").empty());
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a long retention ends on time") {
  put("audit", "first");
  now += 10 * day_ms;
  put("audit", "second");
  fill();
  pass(80 * day_ms - hour_ms);
  CHECK(all("audit") == texts{"first", "second"});
  pass(2 * hour_ms);
  CHECK(all("audit") == texts{"second"});
  CHECK(bounds("audit").min.value == 1);
  CHECK(found_by_key("audit", "first") == 0);
  pass(10 * day_ms);
  CHECK(all("audit").empty());
  CHECK(bounds("audit").min.value == 2);
  CHECK(store->retained_bytes() == 0);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a short retention hides messages in their segment") {
  const auto old = put("metrics", "old");
  put("orders", "plain");
  pass(hour_ms - 1'000);
  CHECK(all("metrics") == texts{"old"});
  put("metrics", "new");
  pass(2'000);
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    if (restarts) reopen();
    CHECK(all("metrics") == texts{"new"});
    CHECK(bounds("metrics").min.value == 1);
    CHECK(search("metrics", old.store_timestamp) == 1);
    CHECK(found_by_key("metrics", "old") == 0);
    CHECK_FALSE(store->view()->view_message(old.first_position));
    CHECK(all("orders") == texts{"plain"});
  }
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a raised retention shows what is still stored") {
  put("metrics", "old");
  put("orders", "plain");
  pass(2 * hour_ms);
  REQUIRE(all("metrics").empty());
  SUBCASE("a longer one") { retentions[{"metrics"}] = 3h; }
  SUBCASE("the broker's") { retentions.erase({"metrics"}); }
  pass(1'000);
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    if (restarts) reopen();
    CHECK(all("metrics") == texts{"old"});
    CHECK(bounds("metrics").min.value == 0);
  }
}

TEST_CASE_FIXTURE(expiry_stage,
                  "topic_expiry: mostly expired segments go early, and lose nothing") {
  const auto first = put("orders", "plain");
  flood("metrics");
  flood("metrics");
  pass(2 * hour_ms);
  CHECK(store->begin().value > store->end().value / 2);
  for (const bool restarts : {false, true}) {
    CAPTURE(restarts);
    if (restarts) reopen();
    CHECK(all("metrics").empty());
    CHECK(all("orders") == texts{"plain"});
    CHECK(bounds("orders").min.value == 0);
    CHECK(search("orders", first.store_timestamp) == 0);
  }
  pass(69 * hour_ms);
  CHECK(all("orders") == texts{"plain"});
  pass(2 * hour_ms);
  CHECK(all("orders").empty());
  CHECK(bounds("orders").min.value == 1);
  CHECK(store->retained_bytes() == 0);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a late slave retains what its master has retained") {
  put("orders", "plain");
  flood("metrics");
  texts expected;
  SUBCASE("the master has deleted the segment early") {
    now += 2 * hour_ms;
    expected = {"plain"};
  }
  SUBCASE("the message had expired by then") { now += 4 * day_ms; }
  logged = {{4'096}, now, {{topic_name{"orders"}, 0ms}}};
  retentions[{"orders"}] = std::chrono::days{60};
  now += 4 * day_ms;
  flush(true);
  for (int round = 0; round < 3; ++round)
    REQUIRE(store->clean(now, 4, consumer_positions{groups, retentions, logged}, logged));
  REQUIRE(store->begin() == logged.begin);
  CHECK(all("orders") == expected);
}

TEST_CASE_FIXTURE(expiry_stage, "D23: a slave counts ages only until its master's last round") {
  put("orders", "plain");
  flood("metrics");
  texts expected;
  SUBCASE("the master has deleted the segment early") {
    now += 2 * hour_ms;
    expected = {"plain"};
  }
  SUBCASE("the message had expired by then") { now += 4 * day_ms; }
  logged = {{4'096}, now};
  now += 4 * day_ms;
  flush(true);
  for (int round = 0; round < 3; ++round)
    REQUIRE(store->clean(now, 4, consumer_positions{groups, retentions, logged}, logged));
  REQUIRE(store->begin() == logged.begin);
  CHECK(all("orders") == expected);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: segments with few expired messages stay") {
  put("metrics", "old");
  flood("orders");
  pass(2 * hour_ms);
  CHECK(all("metrics").empty());
  CHECK(store->begin().value == 0);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: an open pop stays readable until it is settled") {
  put_numbered("metrics", 0, 3);
  commit("billing", "metrics", 2);
  groups.back().popped = {{{{"metrics"}, {0}}, 1, 1, {3}, {{{2}, 1}}}};
  fill();
  for (const auto span : {2 * hour_ms, 4 * day_ms}) {
    pass(span);
    CHECK(bodies("metrics", 0, 2) == numbered(2, 3));
    CHECK(bounds("metrics").min.value == 3);
  }
  commit("billing", "metrics", 3);
  pass(1'000);
  CHECK(all("metrics").empty());
  CHECK(dropped.empty());
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: unread messages are reported once") {
  const std::string topic = "metrics";
  put_numbered(topic, 0, 5);
  commit("billing", topic, 2);
  fill();
  pass(2 * hour_ms);
  REQUIRE(dropped.size() == 1);
  CHECK(dropped[0].kind == store_alert::expired_unread);
  CHECK(dropped[0].messages == 3);
  reopen();
  pass(4 * day_ms);
  CHECK(store->begin().value > 0);
  CHECK(dropped.size() == 1);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: retained messages are not reported as unread") {
  put_numbered("audit", 0, 5);
  commit("billing", "audit", 2);
  fill();
  pass(4 * day_ms);
  CHECK(dropped.empty());
  pass(90 * day_ms);
  REQUIRE(dropped.size() == 1);
  CHECK(dropped[0].messages == 3);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a jump of the wall clock expires nothing") {
  const std::chrono::steady_clock::time_point start{1h};
  put("audit", "retained");
  fill();
  pass(4 * day_ms);
  put("metrics", "young");
  CHECK_FALSE(store->observe_clock(now, start));
  now += 365 * day_ms;
  CHECK(store->observe_clock(now, start + 1s));
  pass(0);
  reopen();
  CHECK(all("audit") == texts{"retained"});
  CHECK(all("metrics") == texts{"young"});
  pass(2 * hour_ms);
  CHECK(all("metrics").empty());
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: cleanFileForciblyEnable spares a longer retention") {
  config.clean_file_forcibly_enable = true;
  reopen();
  put("audit", "kept");
  put("orders", "given up");
  fill();
  directory.now.used_percent = 88;
  pass(1'000);
  CHECK(all("orders").empty());
  CHECK(all("audit") == texts{"kept"});
  CHECK(bounds("audit").min.value == 0);
}

TEST_CASE_FIXTURE(expiry_stage, "topic_expiry: a large store accepts sends while it makes room") {
  config.clean_file_forcibly_enable = true;
  config.delete_file_batch_max = 1'000;
  reopen();
  constexpr int queues = entries_per_step + 1;
  for (int queue = 0; queue < queues; ++queue)
    put("orders", "given up", {}, queue);
  commit("billing", "orders", 0);
  fill();
  flush(true);
  int before = 92, after = 50;
  SUBCASE("enough") {}
  SUBCASE("not enough") { after = 91; }
  SUBCASE("not beyond half of the remaining space") { before = 96; }
  directory.now.used_percent = before;
  const consumer_positions positions{groups, retentions};
  REQUIRE(store->begin_clean(now, 4, positions, {}));
  CHECK_FALSE(store->is_clean_urgent());
  store->run_clean();
  const auto removal = store->begin_removal(positions);
  REQUIRE(removal);
  removal();
  REQUIRE(store->continue_clean(positions, 100));
  CHECK(store->probe() == (before == 92));
  CHECK(static_cast<bool>(try_send(batch_of("audit", 0, {"meanwhile"}))) == (before == 92));
  directory.now.used_percent = after;
  REQUIRE(store->finish_clean(positions));
  CHECK_FALSE(store->refusal());
  CHECK(store->cleaned().has_more == (after > 90));
  REQUIRE(store->cleaned().dropped.size() == 1);
  CHECK(store->cleaned().dropped.front().messages == queues);
  REQUIRE(store->clean(now, 4, positions)); // it has nothing left to delete
  CHECK(store->refusal().has_value() == (after > 90));
}

} // namespace topic_expiry_test
