// A queue of a broker with its real store, in memory and on virtual time.

#include <algorithm>
#include <doctest/doctest.h>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/message_queue/message_queue_actor.hpp"
#include "actors/broker/message_queue/pull_wait_list.hpp"
#include "actors/broker/store/cold_reader_actor.hpp"
#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/support/log.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "support/deterministic_system.hpp"
#include "support/faulty_directory.hpp"

using namespace std::chrono_literals;

namespace cafmq::message_queue_store_test {
namespace {

using texts = std::vector<std::string>;

local_send make_batch(const texts& bodies, std::string_view tag = {}) {
  byte_block::bytes drafts;
  for (const auto& body : bodies) {
    std::string properties;
    if (!tag.empty()) append_property(properties, "TAGS", tag);
    draft d;
    d.topic = "orders";
    d.body = body;
    d.properties = properties;
    encode_draft(drafts, d);
  }
  local_send batch;
  batch.topic = {"orders"};
  batch.queue = {2};
  batch.count = static_cast<std::int32_t>(bodies.size());
  batch.drafts = byte_block{std::move(drafts)};
  return batch;
}

local_pull make_pull(std::int64_t from, std::chrono::milliseconds suspend = 15s,
                     message_filter filter = {}) {
  return {
    {{"g"}, {"c"}, {"orders"}, {2}, {from}, 32, 1 << 18, suspend, std::move(filter), false, {}}};
}

struct broker_part {
  explicit broker_part(std::optional<std::uint64_t> seed = std::nullopt) : system(seed) { open(); }
  void open() {
    config.mapped_file_size_commit_log = 1 << 20;
    config.mapped_file_size_consume_queue = 200'000;
    config.max_hash_slot_num = 1'000;
    config.max_index_num = 4'000;
    auto opened =
      message_store::open(directory, config, {0x7F000001, 10911}, "1", system.wall_now());
    if (!opened) FAIL(sentence(opened.error()));
    std::shared_ptr<message_store> store = std::move(*opened);
    view = store->view();
    commit_log = spawn_commit_log(system.system(), placement::shared_thread, config,
                                  {store, nullptr, system.clock(), [](wall_time_ms) { return 0; }});
    cold_reader = spawn_cold_reader(system.system(), placement::shared_thread, view, nullptr, 1s);
  }
  /// As after a power cut: only what was synced is there.
  void restart() {
    system.kill(commit_log);
    system.kill(cold_reader);
    commit_log = nullptr;
    view = nullptr;
    directory.lose_unsynced();
    open();
    system.settle();
  }
  message_queue_handle spawn_queue(wall_time_ms topic_created = 0) {
    return spawn_message_queue(
      system.system(), 100,
      {{{"orders"}, {2}},
       [view = view](const local_pull& pull) { return view->read_resident(pull); },
       commit_log,
       cold_reader,
       nullptr,
       nullptr,
       topic_created});
  }

  test::faulty_directory directory;
  store_config config = [] {
    store_config unsynced; // so that a restart can lose messages
    unsynced.flush_disk = flush_disk_type::async_flush;
    return unsynced;
  }();
  test::deterministic_system system;
  std::shared_ptr<const store_view> view;
  commit_log_handle commit_log;
  cold_reader_handle cold_reader;
  test::probe consumer = system.spawn_probe();
};

struct fixture : broker_part {
  message_queue_handle queue = spawn_queue();

  fixture() { system.settle(); }
  send_receipt send(const texts& bodies, std::string_view tag = {}) {
    auto receipt = system.ask<send_receipt>(commit_log, make_batch(bodies, tag));
    REQUIRE(receipt);
    return *receipt;
  }
  auto pull(std::int64_t from, std::chrono::milliseconds suspend = 15s,
            message_filter filter = {}) {
    return system.request_from<pulled_messages>(consumer, queue,
                                                make_pull(from, suspend, std::move(filter)));
  }
  static texts bodies_of(const pulled_messages& answer) {
    texts result;
    for_each_record(answer.records.span(),
                    [&](const record_view& record) { result.emplace_back(record.body); });
    return result;
  }
};

TEST_CASE_FIXTURE(fixture,
                  "O1 message_queue and store: sends one after another lie in that order") {
  for (std::int64_t i = 0; i < 20; ++i)
    CHECK(send({std::to_string(i)}).first_offset == queue_offset{i});
  auto answer = pull(5);
  REQUIRE(answer.succeeded());
  auto bodies = bodies_of(*answer.get());
  REQUIRE(bodies.size() == 15);
  CHECK(bodies.front() == "5");
  CHECK(bodies.back() == "19");
}

TEST_CASE_FIXTURE(fixture, "C13 message_queue and store: a parked pull wakes on append") {
  auto answer = pull(0);
  CHECK_FALSE(answer.done());
  send({"a", "b"});
  REQUIRE(answer.succeeded()); // no time passed
  CHECK(bodies_of(*answer.get()) == texts{"a", "b"});
  CHECK(answer.get()->next == queue_offset{2});
}

TEST_CASE_FIXTURE(fixture, "cold_reader: reads wait for the budget, and their senders take turns") {
  send({std::string(10'000, 'x')});
  const read_budget budget{25'000};
  const auto reader =
    spawn_cold_reader(system.system(), placement::shared_thread, view, nullptr, 1s, budget);
  auto elsewhere = budget.charge(25'000), rest = budget.charge(10'000);
  auto other = system.spawn_probe();
  auto first = system.request_from<pulled_messages>(consumer, reader, make_pull(0));
  auto second = system.request_from<pulled_messages>(consumer, reader, make_pull(0));
  auto viewed = system.request_from<found_messages>(other, reader, view_message{{0}});
  system.advance(5ms);
  CHECK_FALSE(first.done());
  CHECK(system.ask<queue_bounds>(reader, get_queue_bounds{{"orders"}, {2}}));
  elsewhere = nullptr;
  system.advance(5ms);
  CHECK(first.succeeded());
  CHECK(viewed.succeeded());
  CHECK_FALSE(second.done());
  rest = nullptr;
  system.advance(5ms);
  CHECK(second.succeeded());
}

TEST_CASE_FIXTURE(fixture, "C9 message_queue and store: tags pass by their hash") {
  send({"1"}, "Aa");
  send({"2"}, "BB"); // the same hash; the client compares tags
  send({"3"}, "Ab");
  send({"4"});
  auto answer = pull(0, 0s, {{java_hash("Aa")}});
  CHECK(bodies_of(*answer.get()) == texts{"1", "2"});
  CHECK(answer.get()->next == queue_offset{4});
}

TEST_CASE_FIXTURE(fixture, "C11 message_queue and store: a pull with a condition waits until a "
                           "message fulfils it, and passes the others") {
  const message_filter paid{{}, "TAGS = 'paid' AND region IS NULL"};
  auto answer = pull(0, 15s, paid);
  send({"a", "b"}, "open");
  CHECK_FALSE(answer.done());
  send({"c"}, "paid");
  send({"d"}, "open");
  REQUIRE(answer.succeeded());
  CHECK(bodies_of(*answer.get()) == texts{"c"});
  auto all = pull(0, 15s, paid);
  REQUIRE(all.succeeded());
  CHECK(bodies_of(*all.get()) == texts{"c"});
  CHECK(all.get()->next == queue_offset{4});
}

TEST_CASE_FIXTURE(fixture,
                  "C11 message_queue and store: the offset of a pull follows messages that "
                  "its condition refuses") {
  auto answer = pull(0, 15s, {{}, "price > 10"});
  send({"a", "b"});
  system.advance(pull_wait_list::wait_after_passing_max);
  REQUIRE(answer.succeeded());
  CHECK(answer.get()->status == pull_status::no_matched_message);
  CHECK(answer.get()->next == queue_offset{2});
}

TEST_CASE_FIXTURE(fixture, "message_queue and store: a wrong condition is refused, not ignored") {
  send({"a"});
  auto answer = pull(0, 15s, {{}, "price >"});
  REQUIRE(answer.done());
  CHECK(code_of(answer.get().error()) == errc::subscription_parse_failed);
}

TEST_CASE_FIXTURE(fixture,
                  "C11 message_queue and store: refused messages do not stall a consumer") {
  for (int i = 0; i < 30; ++i)
    send(texts(100, "x"), "other");
  send({"y"}, "wanted");
  const message_filter wanted{{java_hash("wanted")}};
  std::int64_t from = 0;
  for (int pulls = 0; from < 3'001; ++pulls) {
    REQUIRE(pulls < 10);
    auto answer = pull(from, 15s, wanted);
    REQUIRE(answer.succeeded());
    CHECK(answer.get()->next.value > from);
    if (answer.get()->status == pull_status::found) CHECK(bodies_of(*answer.get()) == texts{"y"});
    from = answer.get()->next.value;
  }
}

TEST_CASE_FIXTURE(fixture, "message_queue and store: bounds and times are looked up in the store") {
  send({"a"});
  system.advance(10s);
  auto late = system.wall_now();
  send({"b"});
  auto bounds = system.ask<queue_bounds>(queue, get_queue_bounds{{"orders"}, {2}});
  CHECK(bounds->max == queue_offset{2});
  CHECK(bounds->max_timestamp == late);
  auto found = system.ask<found_offset>(queue, search_offset{{"orders"}, {2}, late});
  CHECK(found->offset == queue_offset{1});
}

TEST_CASE("C13 message_queue and store: a queue made anew misses nothing that was on its way") {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    CAPTURE(seed);
    broker_part part{seed};
    part.system.settle();
    // Sent through the queue's former actor, and still in the commit log's mailbox.
    caf::anon_send(part.commit_log, local_oneway{make_batch({"a"})});
    auto queue = part.spawn_queue();
    auto answer = std::make_shared<std::optional<pulled_messages>>();
    auto ask = [queue, answer](caf::event_based_actor* self) {
      self->request(queue, caf::infinite, make_pull(0))
        .then([answer](const pulled_messages& pulled) { *answer = pulled; },
              [](const caf::error&) {});
    };
    caf::anon_send(part.consumer.as<>(), test::errand{ask});
    part.system.settle(); // in an order that the seed draws; no time passes
    REQUIRE(answer->has_value());
    CHECK((*answer)->count == 1);
  }
}

TEST_CASE_FIXTURE(fixture, "message_queue and store: pulls of what is older than the start of the "
                           "store are read by the cold reader") {
  send({"old"});
  REQUIRE(system.ask<log_synced>(commit_log, sync_log{}));
  CHECK_FALSE(view->is_cold(make_pull(0)));
  system.kill(commit_log, caf::exit_reason::user_shutdown); // a clean stop: the start reads nothing
  restart();
  queue = spawn_queue();
  CHECK(view->is_cold(make_pull(0)));
  CHECK_FALSE(view->is_cold(make_pull(1))); // nothing to read
  send({"new"});
  CHECK(view->is_cold(make_pull(0)));
  CHECK_FALSE(view->is_cold(make_pull(1)));
  system.advance(120s); // the units are in the files now
  CHECK(view->is_cold(make_pull(0)));
  CHECK_FALSE(view->is_cold(make_pull(1)));
  CHECK(bodies_of(*pull(0).get()) == texts{"old", "new"});
  CHECK(bodies_of(*pull(1).get()) == texts{"new"});
}

TEST_CASE_FIXTURE(fixture,
                  "C17 message_queue and store: an offset from before the log lost its end "
                  "leads back to what was kept") {
  send({"kept"});
  REQUIRE(system.ask<log_synced>(commit_log, sync_log{}));
  send({"lost", "lost too"});
  const auto before = pull(0).get()->history;
  CHECK(before.log_epoch > 0);
  restart();
  queue = spawn_queue();
  send({"new", "newer", "newest"});
  auto ask = [&](std::int64_t from, const queue_history& history) {
    auto request = make_pull(from, 0s);
    request.history = history;
    auto answer = system.ask<pulled_messages>(queue, request);
    REQUIRE(answer);
    return *answer;
  };
  const auto sent_back = ask(3, before);
  CHECK(sent_back.status == pull_status::history_changed);
  CHECK(sent_back.next == queue_offset{1});
  CHECK(sent_back.history.log_epoch > before.log_epoch);
  CHECK(bodies_of(ask(1, sent_back.history)) == texts{"new", "newer", "newest"});
  CHECK(bodies_of(ask(1, before)) == texts{"new", "newer", "newest"}); // it had not read further
  CHECK(bodies_of(ask(3, {})) == texts{"newest"});                     // unknown: no check
}

TEST_CASE_FIXTURE(fixture,
                  "message_queue and store: a pull that waits for the disk is named in the log") {
  send({"a"});
  std::vector<log::line> lines;
  log::set_sink([&](const log::line& line) { lines.push_back(line); });
  const message_filter all{{}, "TAGS IS NULL"}; // the cold reader looks
  CHECK(pull(0, 15s, all).succeeded());
  CHECK(lines.empty());
  directory.now.on_read = [&] { system.pass_under_way(2s); };
  CHECK(pull(0, 15s, all).succeeded());
  log::set_sink({});
  directory.now.on_read = {};
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].event == "pull-slow");
  for (const auto& fact : {log::fact{"client", std::string{"c"}},
                           {"topic", std::string{"orders"}},
                           {"group", std::string{"g"}},
                           {"queue", std::int64_t{2}}})
    CHECK_MESSAGE(std::ranges::count(lines[0].facts, fact) == 1, fact.name);
}

TEST_CASE_FIXTURE(fixture,
                  "C17 message_queue and store: an offset of a deleted topic leads to the first "
                  "message of the new one") {
  send({"a", "b", "c"});
  auto made_again = spawn_queue(2'000);
  auto request = make_pull(2, 0s);
  request.history = {1'000, view->log_epoch()};
  auto answer = system.ask<pulled_messages>(made_again, request);
  REQUIRE(answer);
  CHECK(answer->status == pull_status::history_changed);
  CHECK(answer->next == queue_offset{0});
  CHECK(answer->max == queue_offset{3});
  CHECK(answer->history == queue_history{2'000, view->log_epoch()});
  request.from = answer->next;
  request.history = answer->history;
  CHECK(bodies_of(*system.ask<pulled_messages>(made_again, request)) == texts{"a", "b", "c"});
}

} // namespace
} // namespace cafmq::message_queue_store_test
