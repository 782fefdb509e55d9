#include "runtime/testing/scenario/explore/explore.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/testing/scenario/explore/absent_broker_scenario.hpp"
#include "runtime/testing/scenario/explore/deploy_scenario.hpp"
#include "runtime/testing/scenario/explore/dice.hpp"
#include "runtime/testing/scenario/explore/durability_scenario.hpp"
#include "runtime/testing/scenario/explore/grpc_scenario.hpp"
#include "runtime/testing/scenario/explore/lane_scenario.hpp"
#include "runtime/testing/scenario/explore/liveness_scenario.hpp"
#include "runtime/testing/scenario/explore/long_scenario.hpp"
#include "runtime/testing/scenario/explore/random_copies.hpp"
#include "runtime/testing/scenario/explore/random_trouble.hpp"
#include "runtime/testing/scenario/explore/repeat_scenario.hpp"
#include "runtime/testing/scenario/explore/site_scenario.hpp"
#include "runtime/testing/scenario/explore/storage_scenario.hpp"
#include "runtime/testing/scenario/explore/strict_scenario.hpp"
#include "runtime/testing/scenario/explore/truncation_scenario.hpp"
#include "runtime/testing/scenario/play.hpp"
#include "runtime/testing/scenario/story_check.hpp"

namespace cafmq::scenario {

namespace {

using std::chrono::milliseconds;
using settings = std::vector<std::string>;

/// The largest batch that any sender makes is far smaller than the smallest log file.
constexpr std::int64_t smallest_log_file = 32 * 1024;

void set(settings& of, const std::string& key, std::int64_t value) {
  of.push_back(key + "=" + std::to_string(value));
}

/// Builds a story from the dice, part by part; each part knows those before it.
class inventor {
public:
  /// Whether there are slaves, delayed messages or transactions is not rolled, and what they are
  /// has dice of its own: so a seed without them is the story that it was before there were any.
  inventor(std::uint64_t seed, checking mode)
      : random_(seed), copy_random_(~seed), is_strict_(mode == checking::strict),
        has_slaves_(is_strict_ || seed % 3 == 2), has_delays_(seed % 8 == 3),
        has_transactions_(seed % 8 == 6) {
    story_.says = "Generated from seed " + std::to_string(seed) + ".";
  }

  story invent() {
    // All timeouts together: what takes RocketMQ minutes then happens in seconds.
    quick_ = random_.chance(80) ? 10 : 1;
    patience_ = random_.one_of({2'000, 20'000});
    story_.lasts = milliseconds{random_.between(2'000, quick_ == 1 ? 120'000 : 20'000)};
    if (random_.chance(30)) story_.name_servers = {"name-server-1", "name-server-2"};
    add_brokers();
    add_topics();
    add_senders();
    if (has_delays_) delay_senders();
    if (has_transactions_) add_transactions();
    add_groups();
    if (is_strict_)
      add_strict_copies(story_, copy_random_, quick_);
    else if (has_slaves_)
      add_copies(story_, copy_random_, quick_);
    add_trouble(story_, random_, quick_);
    if (has_slaves_) add_copy_trouble(story_, copy_random_);
    if (is_strict_ && !syncs_each_send(story_)) narrow_power_cuts(story_, copy_random_);
    if (is_strict_ && copy_random_.chance(30)) add_isolated_replica(story_, copy_random_);
    return without_senseless_steps(std::move(story_));
  }

private:
  // -- brokers ------------------------------------------------------------------------------------
  void add_brokers() {
    const std::vector<std::string> names{"broker-a", "broker-b", "broker-c"};
    const auto count = is_strict_ ? random_.one_of<std::size_t>({1, 1, 1, 2})
                                  : random_.one_of<std::size_t>({1, 1, 2, 2, 3});
    const bool all_sync = random_.chance(50);
    log_file_ = random_.one_of<std::int64_t>({smallest_log_file, 1 << 18, 1 << 20});
    for (std::size_t i = 0; i < count; ++i) {
      broker_role broker{names[i]};
      const bool is_sync = all_sync || random_.chance(20);
      if (!is_sync) broker.settings.push_back("flushDiskType=ASYNC_FLUSH");
      add_timeouts(broker.settings);
      add_store(broker.settings);
      story_.brokers.push_back(std::move(broker));
    }
  }

  void add_timeouts(settings& of) {
    // Impatient brokers meet members that are still at work.
    set(of, "queueReleaseTimeout", patience_ / quick_);
    if (quick_ == 1) return;
    set(of, "registerNameServerPeriod", 30'000 / quick_);
    set(of, "channelExpiredTimeout", 120'000 / quick_);
    set(of, "scanNotActiveChannelInterval", 10'000 / quick_);
    set(of, "flushConsumerOffsetInterval", 5'000 / quick_);
    set(of, "rebalanceLockMaxLiveTime", 60'000 / quick_);
  }

  /// Small files, so that a story of a hundred messages crosses from one into the next.
  void add_store(settings& of) {
    set(of, "mappedFileSizeCommitLog", log_file_);
    set(of, "mappedFileSizeConsumeQueue", 20 * random_.one_of({3, 50, 1'000}));
    set(of, "maxHashSlotNum", random_.one_of({1, 100, 1'000}));
    set(of, "maxIndexNum", random_.one_of({10, 100, 4'000}));
    if (random_.chance(20)) of.push_back("messageIndexEnable=false");
    if (random_.chance(50)) set(of, "flushIntervalCommitLog", random_.one_of({10, 100, 2'000}));
    if (random_.chance(50)) set(of, "flushCommitLogLeastPages", random_.one_of({0, 1}));
    if (random_.chance(50))
      set(of, "flushConsumeQueueThoroughInterval", random_.one_of({300, 5'000}));
    if (random_.chance(50)) set(of, "cleanResourceInterval", random_.one_of({200, 3'000}));
  }

  // -- topics -------------------------------------------------------------------------------------
  void add_topics() {
    const std::vector<std::string> names{"orders", "payments"};
    const std::size_t count = random_.chance(70) ? 1 : 2;
    for (std::size_t i = 0; i < count; ++i) {
      topic_role topic{names[i]};
      topic.queues = random_.one_of({1, 2, 4, 7});
      if (story_.brokers.size() > 1 && random_.chance(25))
        topic.brokers = {random_.one_of(story_.brokers).name};
      story_.topics.push_back(std::move(topic));
    }
  }

  void delay_senders() {
    for (auto& client : story_.clients)
      if (auto& sender = std::get<sender_role>(client.does); !sender.in_order && sender.batch == 1)
        sender.delay = milliseconds{copy_random_.one_of({20, 300, 1'000, 2'500, 5'000})};
  }

  /// Senders that send one by one have them. Brokers ask early, so that a short story sees it.
  void add_transactions() {
    for (auto& client : story_.clients)
      if (auto& sender = std::get<sender_role>(client.does); !sender.in_order && sender.batch == 1)
        sender.transactions = true;
    for (auto& broker : story_.brokers) {
      set(broker.settings, "transactionTimeOut", 600);
      set(broker.settings, "transactionCheckInterval", 3'000);
    }
  }

  // -- clients ------------------------------------------------------------------------------------
  void add_client_timeouts(settings& of) {
    if (quick_ == 1) return;
    set(of, "pollNameServerInterval", 30'000 / quick_);
    set(of, "heartbeatBrokerInterval", 30'000 / quick_);
  }

  void add_senders() {
    const std::vector<std::string> names{"shop", "till", "website"};
    const auto count = random_.one_of<std::size_t>({1, 1, 2, 3});
    for (std::size_t i = 0; i < count; ++i) {
      sender_role does;
      // Each topic has a sender.
      does.topic =
        i < story_.topics.size() ? story_.topics[i].name : random_.one_of(story_.topics).name;
      does.in_order = random_.chance(40);
      does.messages = random_.one_of({20, 60, 130});
      if (!does.in_order && random_.chance(30))
        does.batch = static_cast<std::int32_t>(random_.between(2, 10));
      if (random_.chance(40)) does.body_bytes = random_.one_of({50, 400, 1'500});
      // A burst at the beginning, or all the time.
      const auto share = random_.one_of({5, 50, 95});
      const auto time = std::chrono::duration_cast<story_time>(story_.lasts) * share / 100;
      does.every = std::max<story_time>(time * does.batch / does.messages, milliseconds{1});
      client_role client{names[i], {}, std::move(does)};
      add_client_timeouts(client.settings);
      set(client.settings, "batchBytesMax", smallest_log_file / 4);
      if (random_.chance(30))
        set(client.settings, "sendMsgTimeout", random_.one_of({200, 1'000, 10'000}));
      story_.clients.push_back(std::move(client));
    }
  }

  void add_groups() {
    const std::vector<std::string> names{"billing", "shipping", "audit"};
    const auto count = random_.one_of<std::size_t>({1, 1, 2, 3});
    for (std::size_t i = 0; i < count; ++i) {
      member_role does;
      does.group = names[i];
      does.topic = random_.one_of(story_.topics).name;
      does.in_order = random_.chance(40);
      does.broadcasting = !does.in_order && random_.chance(15);
      if (!does.broadcasting && random_.chance(20))
        does.pops = milliseconds{random_.one_of({2'000, 10'000, 60'000})};
      const auto members = random_.between(1, 4);
      for (std::int64_t k = 1; k <= members; ++k)
        add_member(does, names[i] + "-" + std::to_string(k), k > 1);
    }
  }

  void add_member(member_role does, const std::string& name, bool may_be_late) {
    // Most are quick, one is so slow that the cluster loses patience.
    does.takes = milliseconds{random_.one_of({0, 0, 1, 20, 150})};
    if (random_.chance(does.in_order ? 15 : 5)) {
      // Longer than a broker waits for a queue, and shorter than a lock lives.
      const milliseconds long_work{random_.one_of({5'000, 25'000, 45'000}) / quick_};
      does.takes = std::min(long_work, longest_work(does.topic));
    }
    if (random_.chance(25)) {
      does.fails_every = static_cast<std::int32_t>(random_.between(2, 20));
      does.takes /= 4; // much of the work is done again
    }
    if (does.pops.count() > 0) // a message must be done before it comes again
      does.takes = std::min(does.takes, does.pops / 20);
    client_role client{name, {}, std::move(does)};
    add_member_settings(client.settings);
    if (may_be_late && random_.chance(30)) {
      step joins;
      joins.at = milliseconds{random_.between(1, story_.lasts.count() * 8 / 10)};
      joins.what = deed::start;
      joins.who = {name};
      story_.steps.push_back(std::move(joins));
    }
    story_.clients.push_back(std::move(client));
  }

  /// One member must be able to do everything after the story, in half of the time that it has.
  milliseconds longest_work(const std::string& topic) const {
    std::int64_t messages = 1;
    for (const auto& client : story_.clients)
      if (const auto* sender = std::get_if<sender_role>(&client.does);
          sender && sender->topic == topic)
        messages += sender->messages;
    return milliseconds{healing_limit} / (2 * messages);
  }

  void add_member_settings(settings& of) {
    add_client_timeouts(of);
    if (quick_ > 1) {
      set(of, "persistConsumerOffsetInterval", 5'000 / quick_);
      set(of, "lockInterval", 20'000 / quick_);
      set(of, "lockExpiry", 30'000 / quick_);
      set(of, "localRetryBackoff", 1'000 / quick_);
      set(of, "suspendCurrentQueueTime", 1'000 / quick_);
    }
    if (random_.chance(30)) set(of, "pullBatchSize", random_.one_of({1, 7, 32}));
    if (random_.chance(30)) set(of, "consumeThreadNums", random_.one_of({1, 3}));
    if (random_.chance(30)) set(of, "consumeMessageBatchMaxSize", random_.one_of({2, 10}));
    if (random_.chance(10)) set(of, "pullThresholdForQueue", 3);
  }

  dice random_;
  dice copy_random_;
  bool is_strict_;
  bool has_slaves_;
  bool has_delays_;
  bool has_transactions_;
  story story_;
  int quick_ = 1;
  int patience_ = 0; ///< ms, of brokers that want a queue back
  std::int64_t log_file_ = 0;
};

/// Adds a consumer that crashes while it holds failed messages, because full disks made the brokers
/// refuse them. Independent random faults almost never produce this sequence.
void add_refused_retries(story& to, dice random) {
  const std::string name = "refunds-1";
  to.clients.push_back({name,
                        {"persistConsumerOffsetInterval=50", "heartbeatBrokerInterval=3000"},
                        member_role{.group = "refunds",
                                    .topic = to.topics.front().name,
                                    .takes = milliseconds{100},
                                    .fails_every = 3}});
  const milliseconds start{random.between(to.lasts.count() / 4, to.lasts.count() / 2)};
  const auto crash = start + milliseconds{random.between(200, 900)};
  to.steps.push_back({.at = start, .what = deed::start, .who = {name}});
  to.steps.push_back(
    {.at = start + milliseconds{50}, .what = deed::fill_disk, .who = broker_names(to)});
  to.steps.push_back({.at = crash, .what = deed::kill, .who = {name}});
  to.steps.push_back({.at = crash, .what = deed::free_disk, .who = broker_names(to)});
  std::ranges::stable_sort(to.steps, {}, &step::at);
  to = without_senseless_steps(std::move(to));
}

/// Switches all clients to the remoting protocol, or a random subset of at least one. Consumers
/// that pop stay native.
void use_remoting(story& of, dice random) {
  std::vector<client_role*> candidates;
  for (auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        !member || member->pops.count() == 0)
      candidates.push_back(&client);
  const auto percent = random.one_of({50, 100});
  const auto* certain = random.one_of(candidates);
  for (auto* client : candidates)
    if (client == certain || random.chance(percent))
      client->settings.emplace_back("protocol=ROCKETMQ");
}

/// Puts at least two proxies before a single broker name, and kills some, often during a broker's
/// fault. Name servers that are killed forget the slaves, which a lost disk needs.
void use_proxies(story& of, dice random) {
  if (broker_names(of).size() > 1 || has_step(of, {deed::wipe_disk})) return;
  of.proxies = true;
  if (of.name_servers.size() == 1) of.name_servers.emplace_back("name-server-2");
  for (auto kills = random.between(1, 3); kills > 0; --kills) {
    story_time at = milliseconds{random.between(50, of.lasts.count() * 8 / 10)};
    if (!of.steps.empty() && random.chance(50)) {
      const milliseconds delay{random.between(0, 40)};
      at = random.one_of(of.steps).at + delay;
    }
    const auto proxy = random.one_of(of.name_servers);
    const auto back = at + milliseconds{random.between(1, 4'000)};
    if (at < of.lasts) of.steps.push_back({.at = at, .what = deed::kill, .who = {proxy}});
    if (back < of.lasts) of.steps.push_back({.at = back, .what = deed::start, .who = {proxy}});
  }
  std::ranges::stable_sort(of.steps, {}, &step::at);
  of = without_senseless_steps(std::move(of));
}

story invent_short(std::uint64_t seed, checking mode) {
  auto result = inventor{seed, mode}.invent();
  if (seed % 48 == 1) add_refused_retries(result, dice{seed * 37});
  // Two seeds of five. 5 is coprime to the periods of the other features, so all combinations
  // occur.
  if (seed % 5 == 0 || seed % 5 == 4) use_remoting(result, dice{seed * 31});
  if (seed % 5 == 4) use_proxies(result, dice{seed * 41});
  return result;
}

story invent_in_family(std::uint64_t seed, family of) {
  if (of == family::strict) return made_lossless(invent_in_family(seed, family::losses));
  if (of == family::crossings || (of == family::losses && seed % 11 < 2))
    return invent_crossing(seed);
  if (of == family::liveness || (of == family::losses && seed % 7 >= 5))
    return invent_liveness(seed);
  if (of == family::sites) return made_lossless(invent_sites(seed, site_moves::planned));
  if (of == family::site_losses) return invent_sites(seed, site_moves::planned_or_forced);
  if (of == family::planned) return invent_planned(seed);
  if (of == family::durability) return invent_durability(seed);
  if (of == family::repeats) return invent_repeats(seed);
  if (of == family::truncations) return invent_truncation(seed);
  if (of == family::lanes) return invent_lanes(seed);
  if (of == family::grpc) return invent_grpc(seed);
  // 7 is coprime to the periods of the short family's features.
  const bool is_mixed = of == family::losses || (of == family::by_seed && seed >= mixed_seeds_from);
  const bool is_long = is_mixed ? seed % 7 < 3 : of == family::long_running;
  const auto mode = of == family::losses ? checking::strict : checking::lenient;
  if (is_long && seed % 17 == 8) return invent_absent_broker(seed, mode);
  auto made = is_long ? invent_long(seed, mode) : invent_short(seed, mode);
  if (of != family::losses) return made;
  return with_storage(std::move(made), seed);
}

} // namespace

story invent(std::uint64_t seed) { return invent_short(seed, checking::lenient); }

story invent(std::uint64_t seed, family of) {
  auto made = invent_in_family(seed, of);
  // 13 is coprime to the periods of the families.
  if (seed % 13 >= 10 && of != family::repeats) made = with_deploy(std::move(made), seed);
  keep_index_for_compaction(made);
  if (of == family::strict || of == family::sites) return with_deduplication(std::move(made), seed);
  return made;
}

} // namespace cafmq::scenario
