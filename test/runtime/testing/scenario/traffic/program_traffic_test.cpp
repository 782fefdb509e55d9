#include <doctest/doctest.h>

#include "messages/codec/properties.hpp"
#include "runtime/testing/scenario/judge/program_checks.hpp"
#include "runtime/testing/scenario/judge/run_summary.hpp"
#include "runtime/testing/scenario/traffic/program_deliveries.hpp"
#include "runtime/testing/scenario/traffic/program_pauses.hpp"
#include "runtime/testing/scenario/traffic/program_sends.hpp"

namespace program_traffic_test {

using namespace cafmq;
using namespace cafmq::scenario;
using namespace std::chrono_literals;
using kind = client_call::kind;
using outcome = client_call::result;

namespace {

/// The calls of programs about one queue. Each takes a millisecond.
struct recorded_calls {
  static message_place at_offset(std::int64_t offset) { return {"orders", "broker-a", 0, offset}; }

  client_call& add(const std::string& program, kind what, std::int64_t offset = -1) {
    now += 2ms;
    return calls.emplace_back(client_call{.what = what,
                                          .group = what == kind::send ? "" : "billing",
                                          .place = at_offset(offset),
                                          .program = program,
                                          .at = now,
                                          .outcome = outcome::succeeded,
                                          .ended = now + 1ms});
  }

  /// It is stored at the end of the queue.
  client_call& send(const std::string& id, const std::string& tag = "a",
                    const std::string& body = {}) {
    auto& call = add("shop", kind::send);
    auto& message = call.messages.emplace_back(
      wire_message{.id = id,
                   .topic = "orders",
                   .place = at_offset(std::ssize(stored)),
                   .body_hash = std::hash<std::string>{}(body.empty() ? id : body)});
    append_property(message.properties, property::tags, tag);
    stored.push_back(message);
    return call;
  }
  void subscribe(const std::string& program, const std::string& tags = "*") {
    add(program, kind::subscribe).wanted = {{"orders"}, tags};
    if (calls.size() == 1) calls.back().at = 0s; // a drill begins when its groups have joined
  }
  void pull(const std::string& program, std::int64_t from, std::int64_t count = 0) {
    add(program, kind::pull, from).messages = {stored.begin() + from,
                                               stored.begin() + from + count};
  }
  void consume(const std::string& program, std::int64_t from, std::int64_t count) {
    pull(program, from, count);
    add(program, kind::commit, from + count);
  }

  run_summary summary() {
    story of{.says = "",
             .brokers = {{"broker-a"}},
             .topics = {{"orders"}},
             .applications = {{"shop"}, {"app"}, {"next"}}};
    chronicle run{
      .events = lives, .ended = now + 1ms, .healed = now + 1ms, .outputs = {{"shop", ""}}};
    const auto timeline = timeline_of(calls, lives, {});
    const program_sends sends{of, timeline, {}};
    const auto name_of = [&](const wire_message& one) { return sends.name_of(one); };
    auto observed = std::make_shared<observed_traffic>();
    observed->pauses = longest_pauses(timeline, {}, run.ended, {of, run});
    sends.add_to(*observed, run);
    program_deliveries{of, timeline, run.ended}.add_to(*observed, run, name_of);
    std::ranges::stable_sort(run.events, {}, &event::at);
    run.observed = observed;
    run.end.is_quiet = true;
    run.end.queues = {{at_offset(0), std::ssize(stored)}};
    for (const auto& one : stored)
      run.end.messages.push_back({one.place, name_of(one)});
    of = with_observed_clients(of, run);
    return summary_of(of, run, verdicts_with_programs(of, run));
  }

  call_log calls;
  std::vector<wire_message> stored;
  std::vector<event> lives;
  story_time now{0};
};

} // namespace

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: only a pull that the client goes on from is a delivery") {
  subscribe("app");
  subscribe("next");
  send("1");
  pull("app", 0, 1); // for a queue that it has given up
  consume("next", 0, 1);
  CHECK(summary().repeated == 0);
  pull("app", 1);
  CHECK(summary().repeated == 1);
  CHECK(summary().lost == 0);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: a later committed offset can overtake a new owner's pull") {
  subscribe("app");
  subscribe("next");
  send("1");
  consume("app", 0, 1);
  auto& locating = add("next", kind::locate, 1);
  pull("next", 0, 1);
  const auto pulled = calls.back().ended;
  pull("next", 1);
  CHECK(summary().repeated == 1);
  locating.ended = pulled - 1us;
  CHECK(summary().repeated == 0);
}

TEST_CASE_FIXTURE(recorded_calls, "program traffic: a pull before a look at the committed offset") {
  subscribe("app");
  subscribe("next");
  send("1");
  consume("next", 0, 1);
  pull("app", 0, 1);
  auto& locating = add("app", kind::locate, 0);
  pull("app", 1);
  CHECK(summary().repeated == 1);
  locating.place.offset = 1; // it had given the queue up, and gets it back
  CHECK(summary().repeated == 0);
}

TEST_CASE_FIXTURE(recorded_calls, "program traffic: a member discards the tag of another one") {
  subscribe("app", "a");
  send("before", "b");
  subscribe("next", "a || b");
  send("1", "a");
  send("2", "b");
  consume("app", 0, 3);
  CHECK(summary().lost == 1);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: a returned message comes again without being a repeat") {
  subscribe("app");
  send("1");
  pull("app", 0, 1);
  add("app", kind::give_back).messages = {{.id = "1"}};
  add("app", kind::commit, 1);
  CHECK(summary().lost == 1);
  consume("app", 0, 1);
  CHECK(summary().lost == 0);
  CHECK(summary().repeated == 0);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: a body that is sent again after a failure is one message") {
  subscribe("app");
  send("1", "a", "order 1").outcome = outcome::none;
  send("2", "a", "order 1");
  send("3", "a", "ping");
  send("4", "a", "ping");
  send("4", "a", "another body with the same id");
  consume("app", 0, 5);
  CHECK(summary().repeated == 1);
  CHECK(summary().lost == 0);
  CHECK_FALSE(summary().has_failed_sends);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: a send that is stored after its successor is reordered") {
  send("1").outcome = outcome::none;
  auto& second = send("2");
  CHECK(summary().reordered == 0);
  std::swap(stored[0].id, stored[1].id);
  second.messages.front().place.offset = 0;
  CHECK(summary().reordered == 1);
  CHECK_FALSE(summary().has_deliveries);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: a lost connection begins a pause only for a steady sender") {
  for (int i = 0; i < 5; ++i) {
    now += 100ms;
    send(std::to_string(i));
  }
  auto expected = 1ms;
  SUBCASE("it has finished") { now += 1s; }
  SUBCASE("it is sending") { expected = 3s - 97ms; }
  add("shop", kind::disconnected);
  now += 3s;
  send("last");
  CHECK(summary().longest_pause == expected);
}

TEST_CASE_FIXTURE(recorded_calls, "program traffic: a program that starts during a fault waits") {
  const auto change = [this](story_time at, happening what, const std::string& who) {
    lives.push_back({.at = now = at, .what = what, .who = who});
  };
  send("first");
  change(1s, happening::killed, "shop");
  bool has_fault = true, connects = true, comes_back = true;
  story_time expected = 7s + 1ms;
  SUBCASE("from its first connection") {}
  SUBCASE("from its start, if it cannot connect") {
    connects = false;
    expected = 8s + 3ms - story_time{1};
  }
  SUBCASE("until the end") {
    comes_back = false;
    expected = 7s - 1ms;
  }
  SUBCASE("not without a fault") {
    has_fault = false;
    expected = 1ms;
  }
  if (has_fault) change(2s, happening::killed, "broker-a");
  change(3s, happening::started, "shop");
  now = 4s;
  if (connects) add("shop", kind::connected).group.clear();
  now = 11s;
  if (comes_back) {
    if (has_fault) change(11s, happening::started, "broker-a");
    send("second");
  }
  CHECK(summary().longest_pause == expected);
}

TEST_CASE_FIXTURE(recorded_calls,
                  "program traffic: an unsettled last pop counts only after a crash") {
  subscribe("app");
  subscribe("next");
  send("1");
  add("app", kind::pop).messages = stored;
  lives.push_back({now + 2ms, happening::killed, "app"});
  add("next", kind::pop).messages = stored;
  add("next", kind::acknowledge, 0);
  CHECK(summary().repeated == 1);
  lives.front().what = happening::stopped;
  CHECK(summary().repeated == 0);
}

} // namespace program_traffic_test
