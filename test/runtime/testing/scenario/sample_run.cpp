#include "runtime/testing/scenario/sample_run.hpp"

#include <algorithm>
#include <map>

namespace cafmq::test {

namespace {

using namespace std::chrono_literals;
using scenario::deed;
using time = scenario::story_time;
using what = scenario::happening;

scenario::story make_story() {
  scenario::story of;
  of.says = "A broker is killed under load and comes back. Nothing acknowledged is lost.";
  of.brokers = {{"broker-a"}, {"broker-b"}};
  of.topics = {{"orders"}};
  of.clients = {{"shop", {}, scenario::sender_role{"orders"}},
                {"billing-1", {}, scenario::member_role{"billing", "orders"}},
                {"billing-2", {}, scenario::member_role{"billing", "orders"}},
                {"audit-1", {}, scenario::member_role{"audit", "orders"}}};
  of.steps = {{.at = 1s, .what = deed::kill, .who = {"broker-a"}},
              {.at = 2s, .what = deed::start, .who = {"broker-a"}},
              {.at = 4s, .what = deed::freeze, .who = {"billing-2"}},
              {.at = 5500ms, .what = deed::thaw, .who = {"billing-2"}},
              {.at = 7s, .what = deed::cut, .who = {"shop", "broker-b"}},
              {.at = 7800ms, .what = deed::heal, .who = {"shop", "broker-b"}}};
  return of;
}

/// A message is sent every 5 ms to one of the brokers in turn, and consumed by both groups.
void add_message(std::vector<scenario::event>& events, std::map<std::string, time>& free,
                 std::int64_t n, std::int64_t offset) {
  const auto message = "shop " + std::to_string(n);
  const time sent = n * 5ms + time{n * 7919 % 1'700};
  const auto dead = [](time at) { return at >= 1s && at < 2041ms; };
  const bool is_cut = sent >= 7s && sent < 7800ms;
  const std::string broker =
    (n % 2 == 0 && !dead(sent)) || (is_cut && n % 8 != 0) ? "broker-a" : "broker-b";
  time answered = sent + 700us + time{n * 104'729 % 900};
  if (is_cut && broker == "broker-b") answered = 7812ms + time{n};
  const scenario::message_place place{"orders", broker, static_cast<std::int32_t>(n % 4),
                                      offset / 4};
  events.push_back({sent, what::sent, "shop", message});
  if (sent >= 1s && sent < 1020ms) {
    events.push_back({sent + 900us, what::in_doubt, "shop", message, {}, "the broker is gone"});
    return;
  }
  events.push_back({answered, what::acknowledged, "shop", message, place});
  for (const std::string member : {n % 2 == 0 ? "billing-1" : "billing-2", "audit-1"}) {
    auto begun = std::max(answered + 400us, free[member]);
    if (member == "billing-2" && begun >= 4s && begun < 5500ms) begun = 5500ms;
    events.push_back({begun, what::begun, member, message, place});
    events.push_back({free[member] = begun + 2ms, what::consumed, member, message, place});
  }
}

scenario::played_story make_played() {
  scenario::played_story of;
  auto& events = of.run.events;
  events = {
    {1s, what::killed, "broker-a", "", {}, "", 0},
    {2s, what::started, "broker-a", "", {}, "", 1},
    tagged(scenario::event_tag::node_ready,
           scenario::event{2041ms,
                           what::said,
                           "broker-a",
                           "",
                           {},
                           "broker-ready: broker broker-a serves at 10.0.0.2:10911"}),
    {4s, what::frozen, "billing-2", "", {}, "", 2},
    {5500ms, what::thawed, "billing-2", "", {}, "", 3},
    {7s, what::step_done, "", "", {}, "the link between shop and broker-b is cut", 4},
    {7800ms, what::step_done, "", "", {}, "the link between shop and broker-b is healed", 5}};
  std::map<std::string, time> free; // when a member can take its next message
  std::int64_t offset = 0;
  for (std::int64_t n = 0; n < 1'900; ++n)
    add_message(events, free, n, offset++);
  std::stable_sort(events.begin(), events.end(),
                   [](const auto& a, const auto& b) { return a.at < b.at; });
  of.run.ended = 10s;
  of.run.healed = 10'400ms;
  of.run.end.is_quiet = true;
  of.run.trace = 0x5eed5eed5eed;
  of.verdicts = {{"nothing acknowledged is lost", true, "1,860 messages"},
                 {"queues have no gaps"},
                 {"order is kept in every queue"},
                 {"committed offsets are never ahead of the log"},
                 {"no queue has two owners"},
                 {"all brokers tell the same of topics"},
                 {"billing consumes everything", true, "within 1.5 s"},
                 {"shop waits at most 1 s for a receipt", true, "0.812 s"}};
  return of;
}

} // namespace

sample_run::sample_run() : story{make_story()}, played{make_played()} {}

} // namespace cafmq::test
