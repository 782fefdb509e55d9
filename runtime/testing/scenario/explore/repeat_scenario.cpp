#include "runtime/testing/scenario/explore/repeat_scenario.hpp"

#include <algorithm>
#include <utility>

#include "runtime/testing/scenario/explore/strict_scenario.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;

class repeat_generator {
public:
  explicit repeat_generator(std::uint64_t seed) : random_(seed * 101) {
    scenario_.says = "Generated from seed " + std::to_string(seed) + " of the family repeats.";
  }

  story generate() {
    scenario_.lasts = milliseconds{random_.between(4'000, 9'000)};
    add_cluster();
    add_topic();
    add_producer("shop");
    if (random_.chance(60)) add_producer("till");
    add_consumer();
    for (auto left = random_.one_of({0, 1, 1, 2}); left > 0; --left)
      add_change(next_time());
    for (auto left = random_.between(1, 4); left > 0; --left)
      add_fault(next_time());
    if (has_standby(scenario_))
      add({.at = next_time(), .what = deed::promote_site, .who = {scenario_.brokers.back().name}});
    std::ranges::stable_sort(scenario_.steps, {}, &step::at);
    return without_senseless_steps(std::move(scenario_));
  }

private:
  topic_role& topic() { return scenario_.topics.front(); }
  bool has_short_window() { return topic().deduplicates > 0s && topic().deduplicates < 1min; }

  void add_cluster() {
    if (random_.chance(70)) scenario_.name_servers = {"name-server-1", "name-server-2"};
    scenario_.proxies = random_.chance(40);
    const bool is_replicated = random_.chance(20); // replicas cost CPU time
    scenario_.brokers = {{"broker-a"}, {"broker-b"}, {"broker-c"}};
    scenario_.brokers.resize(is_replicated ? random_.one_of({1U, 2U})
                                           : random_.one_of({1U, 2U, 2U, 2U, 3U}));
    for (auto& broker : scenario_.brokers)
      broker.settings = {"registerNameServerPeriod=10000", "mappedFileSizeCommitLog=8192",
                         "drainGracePeriod=500", "transactionTimeOut=1000",
                         "transactionCheckInterval=3000"};
    if (!is_replicated) return;
    add_strict_replicas(scenario_, random_);
    scenario_.controllers = 1;
    if (!random_.chance(20)) return;
    for (const auto& broker : broker_names(scenario_))
      for (const auto* suffix : {"-standby-1", "-standby-2"})
        scenario_.brokers.push_back({broker + suffix, {"asyncLearner=true"}, broker});
  }

  /// Keys expire within a scenario only in a short window.
  void add_topic() {
    scenario_.topics.push_back({"orders", random_.one_of({1, 2, 4})});
    topic().deduplicates = random_.one_of<milliseconds>({0s, 0s, 1s, 2s, 10min, 1h, 72h});
    if (random_.chance(25)) {
      message_groups_ = random_.one_of({1, 3, 7});
      if (random_.chance(50)) topic().type = "FIFO";
    } else if (broker_names(scenario_).size() == 1 && random_.chance(25)) {
      topic().is_compacted = true;
    }
    shares_outbox_ = !topic().is_compacted && random_.chance(50);
  }

  void add_producer(const std::string& name) {
    client_role client{name, {}, sender_role{}};
    // Nothing tells a retry of Java's remoting client from a new send once its key has expired.
    client.sdk = topic().is_compacted ? ""
                 : has_short_window() ? random_.one_of({"", "", "grpc", "grpc"})
                                      : random_.one_of({"", "", "grpc", "grpc", "remoting"});
    if (client.sdk.empty() && random_.chance(50)) {
      client.settings = {"protocol=ROCKETMQ"};
      scenario_.has_route_push = true;
    }
    sender_role does{.topic = topic().name, .messages = random_.one_of({24, 36})};
    // Two producers can give one key different message groups.
    does.message_groups = message_groups_ > 0 && name == "till" ? 2 : message_groups_;
    does.in_order = message_groups_ > 0;
    if (topic().is_compacted)
      does.keys = 5;
    else if (!does.in_order)
      choose_kind(client, does);
    if (random_.chance(topic().deduplicates > 0s ? 85 : 25)) {
      does.sends_per_key = random_.one_of({1, 2, 2, 3, 3});
      does.keys_per_round = random_.one_of({1, 3, 7, 11});
      if (shares_outbox_) does.outbox = "order";
    }
    does.reuses_id =
      topic().deduplicates == 0s && does.delay == 0s && !does.transactions && random_.chance(20);
    does.every = scenario_.lasts * random_.one_of({50, 90}) * does.batch / (100 * does.messages);
    if (does.delay > 0s && client.sdk != "remoting" && random_.chance(70))
      add({.at = next_time(), .what = deed::recall, .who = {name}});
    client.does = does;
    scenario_.clients.push_back(std::move(client));
  }

  void choose_kind(const client_role& client, sender_role& does) {
    switch (random_.between(0, 5)) {
      case 0: does.delay = milliseconds{random_.one_of({300, 2'500, 6'000})}; return;
      case 1: does.transactions = client.sdk != "remoting"; return;
      case 2: does.batch = client.sdk.empty() ? random_.one_of({2, 4}) : 1; return;
      case 3: does.in_order = client.sdk.empty() && !shares_outbox_ && random_.chance(50); return;
      default: return;
    }
  }

  void add_consumer() {
    member_role does{.group = "billing", .topic = topic().name, .in_order = message_groups_ > 0};
    if (does.in_order || random_.chance(30)) does.pops = 2s;
    if (random_.chance(20)) does.fails_every = 8; // a retry keeps the key of its message
    scenario_.clients.push_back({"billing-1", {}, does});
  }

  // -- changes, most of which give keys another home ----------------------------------------------
  void add_change(story_time at) {
    const auto brokers = broker_names(scenario_);
    if (topic().is_compacted || random_.chance(10)) return let_time_pass(at);
    const bool has_spare = brokers.size() > 1 && !has_step(scenario_, {deed::drain})
                           && is_there_at_first(scenario_, brokers.back());
    const auto choice = has_spare ? random_.between(0, scenario_.controllers > 0 ? 1 : 2) : 0;
    const auto queues = topic().queues + 1 + static_cast<std::int32_t>(4 * at / scenario_.lasts);
    if (choice == 0)
      return add({.at = at, .what = deed::change_topic, .topic = topic().name, .queues = queues});
    if (choice == 2) return add({.at = at, .what = deed::start, .who = {brokers.back()}});
    const auto drained = random_.one_of(brokers);
    add({.at = at, .what = deed::drain, .who = {drained}});
    const auto later = at + milliseconds{random_.between(500, 4'000)};
    if (random_.chance(20)) return add({.at = later, .what = deed::cancel_drain, .who = {drained}});
    for (const auto* replica : members_of(scenario_, drained))
      add({.at = later, .what = deed::stop, .who = {replica->name}});
  }

  /// Messages are compacted or expire, while a long window still has their keys.
  void let_time_pass(story_time at) {
    if (has_step(scenario_, {deed::skip})) return;
    if (!topic().is_compacted)
      for (auto& broker : scenario_.brokers)
        if (broker.slave_of.empty()) broker.settings.emplace_back("fileReservedTime=1");
    add({.at = at, .what = deed::skip, .by = std::chrono::hours{random_.one_of({2, 30, 80})}});
  }

  // -- faults -------------------------------------------------------------------------------------
  story_time next_time() {
    if (scenario_.steps.empty() || random_.chance(60))
      return milliseconds{random_.between(50, scenario_.lasts.count() * 7 / 10)};
    const auto other = random_.one_of(scenario_.steps).at;
    return other + milliseconds{random_.between(0, 300)};
  }

  /// Up to and beyond the timeout of a send.
  story_time outage() {
    const auto longest = random_.one_of({30, 1'000, 4'000, 7'000});
    return milliseconds{random_.between(longest / 2, longest)};
  }

  void add(step what) {
    if (what.at < scenario_.lasts) scenario_.steps.push_back(std::move(what));
  }

  void add_outage(const step& fault, deed repair, story_time length) {
    add(fault);
    add({.at = fault.at + length, .what = repair, .who = fault.who});
  }

  void interrupt(story_time at, const std::string& process) {
    step fault{.at = at,
               .what = random_.one_of({deed::kill, deed::kill, deed::stop, deed::freeze}),
               .who = {process}};
    if (fault.what == deed::kill && !broker_name_of(scenario_, process).empty()
        && random_.chance(70))
      fault.point =
        log_point{random_.one_of({log_moment::after_append, log_moment::after_sync}), process};
    add_outage(fault, fault.what == deed::freeze ? deed::thaw : deed::start, outage());
  }

  void restart_all(story_time at, const std::string& broker) {
    const auto length = outage() / 4;
    for (const auto* replica : members_of(scenario_, broker))
      add_outage({.at = at, .what = deed::stop, .who = {replica->name}}, deed::start, length);
  }

  /// Mostly only the responses are held or late, sometimes the requests.
  void disturb_link(story_time at, const std::vector<std::string>& servers,
                    const std::string& asker) {
    step fault{.at = at, .what = random_.one_of({deed::cut, deed::delay})};
    fault.one_way = random_.chance(80);
    if (fault.what == deed::delay) fault.by = milliseconds{random_.one_of({400, 1'200, 3'500})};
    const bool holds_requests = random_.chance(25);
    const auto length = outage();
    for (const auto& server : servers) {
      fault.who = holds_requests ? std::vector{asker, server} : std::vector{server, asker};
      add_outage(fault, deed::heal, length);
    }
  }

  void add_fault(story_time at) {
    const auto& client =
      scenario_
        .clients[static_cast<std::size_t>(random_.between(0, std::ssize(scenario_.clients) - 2))];
    const auto& server = random_.one_of(scenario_.name_servers);
    const auto& replica = random_.one_of(scenario_.brokers);
    const auto& broker = broker_name_of(replica);
    const bool has_proxy =
      uses_grpc(client) || (scenario_.proxies && (!client.sdk.empty() || uses_remoting(client)));
    switch (random_.between(0, scenario_.controllers > 0 ? 11 : 9)) {
      case 0: return interrupt(at, client.name);
      case 1: return interrupt(at, server);
      case 2: return disturb_link(at, {broker}, server);
      case 3:
        if (const auto other = random_.one_of(broker_names(scenario_)); other != broker)
          return disturb_link(at, {broker}, other);
        [[fallthrough]];
      case 4:
        if (!client.sdk.empty())
          return add({.at = at, .what = deed::lose_response, .who = {client.name}});
        [[fallthrough]];
      case 5:
      case 6:
        return disturb_link(at, has_proxy ? scenario_.name_servers : std::vector{broker},
                            client.name);
      case 7: return restart_all(at, broker);
      case 8:
      case 9:
      case 10: return interrupt(at, broker);
      default:
        if (is_in_standby_site(scenario_, replica.name)) return;
        return add({.at = at, .what = deed::promote, .who = {replica.name}});
    }
  }

  dice random_;
  story scenario_;
  std::int32_t message_groups_ = 0;
  bool shares_outbox_ = false;
};

} // namespace

story invent_repeats(std::uint64_t seed) {
  auto made = repeat_generator{seed}.generate();
  made.has_health_checks = usually_checks_health(made);
  return made;
}

story with_deduplication(story of, std::uint64_t seed) {
  // 19 is coprime to the periods of the families. A key's sends fail while its home has no master,
  // which a pause limit would not allow. The audit does not see the records of a tier.
  if (seed % 19 >= 3 || of.pause_max || has_tier(of)) return of;
  auto made = of;
  auto& topic = made.topics.front();
  topic.deduplicates = seed % 2 == 0 ? 1h : 72h;
  for (auto& client : made.clients)
    if (auto* does = std::get_if<sender_role>(&client.does);
        does != nullptr && does->topic == topic.name && does->asks == 0s && topic.type != "LITE") {
      does->sends_per_key = 2;
      does->keys_per_round = 3;
    }
  return check(made).empty() ? made : of;
}

} // namespace cafmq::scenario
