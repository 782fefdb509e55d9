#include <algorithm>
#include <cassert>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/explore/long_scenario.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// Writes episodes one after the other. They overlap through processes that stay away for several.
class episode_writer {
  using name_list = std::vector<std::string>;
  using episode = void (episode_writer::*)();

public:
  episode_writer(story& to, dice& random)
      : story_(to), random_(random), controllers_(controllers_of(to)) {
    for (const auto* one : members_of(to, "broker-a"))
      replicas_.push_back(one->name);
    for (const auto& client : to.clients)
      if (const auto* member = std::get_if<member_role>(&client.does))
        groups_[member->group].push_back(client.name);
      else
        producers_.push_back(client.name);
  }

  void write() {
    // Groups exist before the first message, also those that start at the last offset.
    now_ = 600ms;
    add(deed::start, producers_);
    if (replicas_.size() > 1 && random_.chance(25)) absent_.insert(replicas_.back());
    is_late_ = !absent_.empty();
    const bool joins_later = !controllers_.empty() && !story_.is_strict && random_.chance(25);
    if (joins_later) absent_.insert(controllers_.begin(), controllers_.end());
    pause(1'000, 3'000);
    std::vector<episode> plan{random_.one_of({&episode_writer::idle, &episode_writer::outage})};
    if (joins_later) plan.push_back(&episode_writer::join_controllers);
    for (auto left = random_.between(3, 6); left > 0; --left)
      plan.push_back(random_.one_of(repertoire()));
    shuffle(plan);
    for (const auto next : plan) {
      if (random_.chance(35)) leave();
      (this->*next)();
      if (random_.chance(40)) come_back();
      pause(50, 2'500);
    }
    if (is_late_) add(deed::start, {replicas_.back()});
    story_.lasts = std::chrono::ceil<std::chrono::seconds>(now_) + 1s;
  }

private:
  std::vector<episode> repertoire() const {
    using self = episode_writer;
    std::vector<episode> all{&self::idle,        &self::idle,        &self::outage,
                             &self::restart,     &self::restart,     &self::reconfigure,
                             &self::replay,      &self::resend,      &self::resend,
                             &self::recall,      &self::shrink,      &self::switch_mode,
                             &self::damage_file, &self::damage_file, &self::restore,
                             &self::move_clock,  &self::disturb};
    if (replicas_.size() > 1)
      all.insert(all.end(), {&self::wipe_replica, &self::wipe_replica, &self::outage,
                             &self::start_stale_slave});
    if (!controllers_.empty()) all.insert(all.end(), {&self::wipe_controllers, &self::promote});
    if (story_.is_strict) all.insert(all.end(), {&self::isolate, &self::isolate});
    return all;
  }

  // -- building blocks ----------------------------------------------------------------------------
  step& add(deed what, name_list who) {
    story_.steps.push_back({.at = now_, .what = what, .who = std::move(who)});
    return story_.steps.back();
  }
  void pause(std::int64_t least_ms, std::int64_t most_ms) {
    now_ += std::chrono::milliseconds{random_.between(least_ms, most_ms)};
  }
  template <class T>
  void shuffle(std::vector<T>& all) {
    for (auto i = std::ssize(all) - 1; i > 0; --i)
      std::swap(all[static_cast<std::size_t>(i)],
                all[static_cast<std::size_t>(random_.between(0, i))]);
  }
  name_list present(name_list names) const {
    std::erase_if(names, [&](const auto& name) { return absent_.contains(name); });
    return names;
  }
  const std::string& any_group() {
    return std::next(groups_.begin(), random_.between(0, std::ssize(groups_) - 1))->first;
  }
  std::string any_replica() { return random_.one_of(present(replicas_)); }
  void skip_days() {
    add(deed::skip, {}).by =
      random_.one_of<std::chrono::hours>({20h, 50h, 80h, 80h, 8 * 24h, 20 * 24h});
  }

  /// Stops the processes, runs `meanwhile`, and starts them in any order. `also` start with them.
  void with_stopped(name_list who, deed how, const std::function<void()>& meanwhile,
                    const name_list& also = {}) {
    who = present(std::move(who));
    shuffle(who);
    for (const auto& name : who)
      add(how == deed::power_cut && name == story_.name_servers.front() ? deed::kill : how, {name});
    pause(1, 500);
    meanwhile();
    for (const auto& name : also)
      if (absent_.erase(name) > 0) who.push_back(name);
    shuffle(who);
    for (const auto& name : who) {
      pause(1, random_.one_of({10, 10, 3'000}));
      add(deed::start, {name});
    }
  }

  /// The same for all nodes. Absent replicas and the consumers may take part.
  void with_cluster_stopped(deed how, const std::function<void()>& meanwhile, name_list also = {}) {
    if (story_.is_strict) how = deed::stop; // a crash of all would be a fault of several replicas
    auto nodes = controllers_;
    nodes.push_back(story_.name_servers.front());
    for (const auto& broker : story_.brokers)
      nodes.push_back(broker.name);
    name_list consumers;
    if (random_.chance(50))
      for (const auto& [group, members] : groups_)
        consumers.insert(consumers.end(), members.begin(), members.end());
    also.insert(also.end(), replicas_.begin(), replicas_.end());
    with_stopped(consumers, deed::stop, [&] {
      with_stopped(nodes, how, meanwhile, also);
      pause(1, 2'000);
    });
    is_late_ = false;
  }

  /// For work on the store of one replica, which an operator does with or without the others.
  void with_replica_stopped(const std::string& replica, deed how,
                            const std::function<void()>& meanwhile) {
    if (replicas_.size() > 1 && random_.chance(50)) return with_cluster_stopped(how, meanwhile);
    with_stopped({replica}, how, meanwhile);
  }

  /// A group, a producer or a slave stays away until `come_back`.
  void leave() {
    name_list who = groups_.at(any_group());
    if (const auto kind = random_.between(1, 4); kind == 1)
      who = {random_.one_of(producers_)};
    else if (kind == 2 && replicas_.size() > 1)
      who = {replicas_.back()};
    const auto how = random_.one_of({deed::stop, deed::kill});
    for (const auto& name : present(who)) {
      add(how, {name});
      absent_.insert(name);
    }
    pause(100, 1'500);
  }

  void come_back() {
    for (const auto& name : std::set{absent_})
      if (!name.starts_with("controller")) {
        add(deed::start, {name});
        absent_.erase(name);
      }
    is_late_ = false;
  }

  /// Takes a backup, and lets the store move on.
  void back_up(const std::string& replica) {
    with_stopped({replica}, deed::stop, [&] { add(deed::back_up, {replica}); });
    pause(2'000, 4'000);
    if (random_.chance(30)) idle();
  }

  // -- episodes -----------------------------------------------------------------------------------
  void idle() {
    for (auto left = random_.between(1, 3); left > 0; --left) {
      skip_days();
      pause(1'000, 2'500);
    }
  }
  void outage() {
    with_cluster_stopped(random_.one_of({deed::stop, deed::stop, deed::kill, deed::power_cut}),
                         [&] { skip_days(); });
  }
  /// A slave misses some traffic, and is the first to start after a stop. Random orders rarely
  /// leave it alone for long enough.
  void start_stale_slave() {
    const auto& slave = replicas_.back();
    if (absent_.insert(slave).second) add(deed::stop, {slave});
    pause(1'000, 2'500);
    with_stopped(groups_.at(any_group()), deed::stop, [&] {
      with_stopped(replicas_, deed::stop, [&] {
        if (random_.chance(30)) skip_days();
        add(deed::start, {slave});
        pause(1'000, 4'000);
      });
      pause(1'000, 3'000);
    });
    absent_.erase(slave);
    is_late_ = false;
  }
  void restart() {
    const auto replica = any_replica();
    with_stopped({replica}, random_.one_of({deed::stop, deed::kill, deed::power_cut}), [] {});
  }
  void reconfigure() {
    const std::string changed = random_.one_of(
      {"maxMessageSize=200", "messageDelayLevel=1s 2s", "messageDelayLevel=1s 1s 2s 3s 5d 9d 12d",
       "fileReservedTime=12", "timerMaxDelaySec=60", "transactionCheckMax=1",
       "rejectTransactionMessage=true", "messageIndexEnable=false", "autoCreateTopicEnable=false",
       "autoCreateSubscriptionGroup=false"});
    add(deed::configure, replicas_).settings = {changed};
    for (const auto& replica : present(replicas_))
      with_stopped({replica}, deed::stop, [] {});
  }
  void replay() { add(deed::replay, {any_group()}); }
  void resend() { add(deed::resend, {any_group()}); }
  void recall() {
    if (std::ranges::count(producers_, "timer") > 0) add(deed::recall, {"timer"});
  }
  void shrink() {
    auto& change = add(deed::change_topic, {});
    change.topic = "orders";
    change.queues = std::max(1, story_.topics.front().queues / 2);
  }
  void switch_mode() {
    const auto& group = any_group();
    bool pops = false;
    for (const auto& client : story_.clients)
      if (const auto* member = std::get_if<member_role>(&client.does);
          member && member->group == group) {
        if (member->broadcasting || uses_remoting(client)) return;
        pops = member->pops > 0s;
      }
    if (switched_.insert(group).second)
      pops = !pops;
    else
      switched_.erase(group);
    with_stopped(groups_.at(group), random_.one_of({deed::stop, deed::kill}),
                 [&] { add(deed::switch_mode, {group}).by = pops ? 2s : 0s; });
  }
  void damage_file() {
    const auto replica = any_replica();
    const auto how =
      random_.one_of({deed::delete_file, deed::empty_file, deed::truncate_file, deed::revert_file});
    const std::string file =
      random_.one_of({"*", "config/*", "config/*", "config/topics.json",
                      "config/consumerOffset.json", "commitlog/*", "consumequeue/*",
                      "consumequeue/orders", "consumequeue", "index/*", "checkpoint"});
    if (how == deed::revert_file) back_up(replica);
    // After a crash, nothing tells an old or missing last segment from writes that never happened.
    const bool may_hit_log = file == "*" || file == "commitlog/*";
    const auto end = !may_hit_log && random_.chance(30) ? deed::kill : deed::stop;
    with_replica_stopped(replica, end, [&] { add(how, {replica}).file = file; });
  }
  /// At most one disk is replaced, so that the topic survives. A strict run sees to that itself.
  bool may_replace_disk() { return story_.is_strict || !std::exchange(has_replaced_disk_, true); }
  void restore() {
    if (!may_replace_disk()) return;
    const auto replica = any_replica();
    back_up(replica);
    with_replica_stopped(replica, deed::stop, [&] { add(deed::restore, {replica}); });
  }
  void wipe_replica() {
    if (is_late_ || !may_replace_disk()) return;
    pause(1'000, 1'000); // a new replica has the topic by then
    const auto replica = any_replica();
    with_replica_stopped(replica, random_.one_of({deed::stop, deed::kill}),
                         [&] { add(deed::wipe_disk, {replica}); });
  }
  void wipe_controllers() {
    const auto wipe = [&] { add(deed::wipe_disk, controllers_); };
    if (random_.chance(50)) return with_cluster_stopped(deed::stop, wipe);
    with_stopped(controllers_, deed::kill, wipe);
  }
  void join_controllers() {
    name_list brokers;
    for (const auto& broker : story_.brokers)
      brokers.push_back(broker.name);
    with_cluster_stopped(
      deed::stop, [&] { add(deed::join_controllers, brokers); }, controllers_);
  }
  void promote() {
    if (!present(controllers_).empty()) add(deed::promote, {any_replica()});
  }
  void move_clock() {
    const auto replica = any_replica();
    add(deed::move_clock, {replica}).by =
      random_.one_of<std::chrono::hours>({-1h, -80h, 80h, 40 * 24h});
  }
  void disturb() {
    const auto replica = any_replica();
    const auto [begin, end] = random_.one_of<std::pair<deed, deed>>(
      {{deed::freeze, deed::thaw}, {deed::fill_disk, deed::free_disk}, {deed::cut, deed::heal}});
    name_list who{replica};
    if (begin == deed::cut)
      who.push_back(replica != replicas_.back() ? replicas_.back()
                                                : groups_.at(any_group()).front());
    add(begin, who);
    pause(200, 4'000);
    if (random_.chance(30)) idle();
    add(end, who);
  }
  /// A replica is partitioned from the others, and crashes before they hear from it again.
  void isolate() {
    const auto replica = any_replica();
    const auto on_links = [&](deed what) {
      for (const auto& other : replicas_)
        if (other != replica) add(what, {replica, other});
    };
    on_links(deed::cut);
    pause(200, 4'000);
    with_stopped({replica}, random_.one_of({deed::kill, deed::power_cut}), [&] {
      if (random_.chance(30)) add(deed::wipe_disk, {replica});
      on_links(deed::heal);
    });
  }

  story& story_;
  dice& random_;
  name_list controllers_;
  name_list replicas_; ///< of broker-a, the first master first
  name_list producers_;
  std::map<std::string, name_list> groups_;
  std::set<std::string> absent_;
  std::set<std::string> switched_; ///< groups that do not consume as they did at first
  story_time now_{0};
  bool is_late_ = false; ///< the last replica has not started yet
  bool has_replaced_disk_ = false;
};

} // namespace

void add_episodes(story& to, dice& random) {
  assert(!to.brokers.empty() && !to.clients.empty());
  episode_writer{to, random}.write();
}

} // namespace cafmq::scenario
