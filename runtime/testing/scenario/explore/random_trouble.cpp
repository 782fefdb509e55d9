#include "runtime/testing/scenario/explore/random_trouble.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

namespace cafmq::scenario {

namespace {

using std::chrono::milliseconds;
using names = std::vector<std::string>;

/// RocketMQ's limits, where a silence begins to matter: an idle moment, a release, a lock, a
/// member.
constexpr std::array<std::int64_t, 4> silences_ms{1'500, 25'000, 65'000, 135'000};
constexpr std::array moments{log_moment::before_append, log_moment::after_append,
                             log_moment::after_sync, log_moment::after_answer,
                             log_moment::before_offsets};

class trouble {
public:
  trouble(story& to, dice& random, int quick) : story_(to), random_(random), quick_(quick) {
    for (const auto& broker : to.brokers)
      brokers_.push_back(broker.name);
    for (const auto& client : to.clients)
      (std::holds_alternative<member_role>(client.does) ? members_ : senders_)
        .push_back(client.name);
  }

  /// Every kind is on or off for a whole story: a kind that is there too often hides what others
  /// would find. What happens goes where something else happens, half of the time.
  void add_all() {
    std::vector<episode> chosen;
    const auto percent = static_cast<int>(random_.between(10, 60));
    for (const auto& one : episodes)
      if (random_.chance(percent)) chosen.push_back(one);
    if (chosen.empty()) chosen.push_back(random_.one_of(episodes));
    for (auto left = random_.between(1, 5); left > 0; --left) {
      const auto what = random_.one_of(chosen);
      (this->*what)(next_time());
    }
  }

private:
  using episode = void (trouble::*)(story_time);
  static const std::array<episode, 20> episodes;

  // -- time ---------------------------------------------------------------------------------------
  story_time next_time() {
    if (!meetings_.empty() && random_.chance(50)) {
      const auto meeting = random_.one_of(meetings_);
      return meeting + milliseconds{random_.between(0, 40)};
    }
    const auto end = std::chrono::duration_cast<milliseconds>(story_.lasts).count();
    return milliseconds{random_.between(50, end * 9 / 10)};
  }
  /// Mostly short: what meets within milliseconds finds more than what is seconds apart.
  story_time pause() {
    const auto longest = random_.one_of<std::int64_t>({10, 300, 4'000});
    return milliseconds{random_.between(1, longest)};
  }
  /// Around one of the limits in the middle of which the cluster gives up on somebody.
  story_time silence() {
    const auto limit = random_.one_of(silences_ms) / quick_;
    return milliseconds{random_.between(limit * 8 / 10, limit * 12 / 10)};
  }

  // -- steps --------------------------------------------------------------------------------------
  void add(step what) {
    if (what.at >= story_.lasts) return; // then healing does it
    meetings_.push_back(what.at);
    story_.steps.push_back(std::move(what));
  }
  void add(story_time at, deed what, names who) {
    step one;
    one.at = at;
    one.what = what;
    one.who = std::move(who);
    add(std::move(one));
  }
  /// Somebody to whom nothing else happens at that time; empty: nobody.
  std::string free_one(const names& all, story_time at) {
    names free;
    for (const auto& name : all)
      if (busy_until_[name] <= at) free.push_back(name);
    return free.empty() ? std::string{} : random_.one_of(free);
  }
  /// `who` starts again, or the end of the story finds it dead.
  void come_back(const std::string& who, story_time at) {
    if (random_.chance(10)) at = story_.lasts;
    add(at, deed::start, {who});
    busy_until_[who] = at + milliseconds{1};
  }
  /// One process dies at a time, or at a moment of its log.
  void kill_at(const std::string& broker, story_time at, deed how) {
    step one;
    one.at = at;
    one.what = how;
    one.who = {broker};
    if (random_.chance(40)) one.point = log_point{random_.one_of(moments), broker};
    add(std::move(one));
  }

  // -- what can happen ----------------------------------------------------------------------------
  void crash(story_time at) {
    const auto who = free_one(brokers_, at);
    if (who.empty()) return;
    kill_at(who, at, deed::kill);
    at += pause();
    if (random_.chance(30)) { // and again, while it recovers
      add(at, deed::start, {who});
      at += milliseconds{random_.between(0, 30)};
      add(at, deed::kill, {who});
      at += pause();
    }
    come_back(who, at);
  }
  void restart(story_time at) {
    const auto who = free_one(brokers_, at);
    if (who.empty()) return;
    add(at, deed::stop, {who});
    come_back(who, at + pause());
  }
  void power_cut(story_time at) {
    names who;
    const bool all = random_.chance(50);
    for (const auto& broker : brokers_)
      if (busy_until_[broker] <= at && (all || who.empty())) who.push_back(broker);
    if (who.empty()) return;
    step one;
    one.at = at;
    one.what = deed::power_cut;
    one.who = who;
    if (random_.chance(50)) {
      const auto moment = random_.one_of(moments);
      one.point = log_point{moment, random_.one_of(who)};
    }
    add(std::move(one));
    for (const auto& broker : who)
      come_back(broker, at + pause());
  }
  void freeze_any(const names& all, story_time at) {
    const auto who = free_one(all, at);
    if (who.empty()) return;
    const auto end = at + silence();
    add(at, deed::freeze, {who});
    add(end, deed::thaw, {who});
    busy_until_[who] = end;
  }
  void freeze_broker(story_time at) { freeze_any(brokers_, at); }
  void freeze_member(story_time at) { freeze_any(members_, at); }
  void leave_and_return(story_time at) {
    const auto who = free_one(members_, at);
    if (who.empty()) return;
    add(at, random_.chance(50) ? deed::stop : deed::kill, {who});
    come_back(who, at + pause());
  }
  void lose_sender(story_time at) {
    const auto who = free_one(senders_, at);
    if (who.empty()) return;
    add(at, deed::kill, {who});
    busy_until_[who] = story_.lasts;
  }
  void lose_name_servers(story_time at) {
    const auto count = random_.between(1, static_cast<std::int64_t>(story_.name_servers.size()));
    for (std::int64_t i = 0; i < count; ++i) {
      const auto& who = story_.name_servers[static_cast<std::size_t>(i)];
      if (busy_until_[who] > at) continue;
      add(at, deed::kill, {who});
      come_back(who, at + pause());
    }
  }

  /// A broker, and somebody who speaks to it.
  names link() {
    names others = members_;
    others.insert(others.end(), senders_.begin(), senders_.end());
    others.insert(others.end(), story_.name_servers.begin(), story_.name_servers.end());
    names ends{random_.one_of(others)};
    ends.push_back(random_.one_of(brokers_));
    if (random_.chance(50)) std::swap(ends[0], ends[1]);
    return ends;
  }
  void disturb(step what, story_time end) {
    what.who = random_.chance(20) ? names{} : link();
    what.one_way = !what.who.empty() && random_.chance(30);
    step healed;
    healed.at = end;
    healed.what = deed::heal;
    healed.who = what.who;
    add(std::move(what));
    add(std::move(healed));
  }
  void cut(story_time at) {
    step what;
    what.at = at;
    what.what = deed::cut;
    disturb(std::move(what), at + silence());
  }
  void delay(story_time at) {
    step what;
    what.at = at;
    what.what = deed::delay;
    what.by = milliseconds{random_.one_of({1, 20, 250, 2'000})};
    disturb(std::move(what), at + silence());
  }
  void lose(story_time at) {
    step what;
    what.at = at;
    what.what = deed::lose;
    what.amount = random_.between(1, 30);
    disturb(std::move(what), at + silence());
  }

  void fill_disk(story_time at) {
    const names who{random_.one_of(brokers_)};
    add(at, deed::fill_disk, who);
    add(at + pause(), deed::free_disk, who);
  }
  void slow_disk(story_time at) {
    step what;
    what.at = at;
    what.what = deed::slow_disk;
    what.who = {random_.one_of(brokers_)};
    what.by = milliseconds{random_.one_of({3, 50, 700, 6'000})};
    add(what);
    what.at += pause();
    what.by = milliseconds{0};
    add(what);
  }
  void move_clock(story_time at) {
    names all = brokers_;
    all.insert(all.end(), members_.begin(), members_.end());
    step what;
    what.at = at;
    what.what = deed::move_clock;
    what.who = {random_.one_of(all)};
    // Less than messages are kept.
    what.by = milliseconds{random_.one_of({10, 2'000, 90'000, 7'200'000})};
    if (random_.chance(50)) what.by = -what.by;
    add(std::move(what));
  }
  /// A dead broker's disk changes, and the broker starts from it.
  void change_disk(story_time at, deed what, std::int64_t amount) {
    const auto who = free_one(brokers_, at);
    if (who.empty()) return;
    step dies;
    dies.at = at;
    dies.what = random_.chance(50) ? deed::kill : deed::power_cut;
    dies.who = {who};
    // Mostly with a message that is written, and that its sender will repeat.
    if (random_.chance(70)) dies.point = log_point{log_moment::after_append, who};
    add(std::move(dies));
    step one;
    one.at = at + milliseconds{400} + pause(); // the next message comes before
    one.what = what;
    one.who = {who};
    one.amount = amount;
    const auto then = one.at;
    add(std::move(one));
    come_back(who, then + pause());
  }
  /// Mostly the last few bytes: then the rest of the record looks whole.
  void tear_disk(story_time at) {
    const auto longest = random_.one_of({8, 60, 600});
    change_disk(at, deed::tear_disk, random_.between(1, longest));
  }
  void damage_disk(story_time at) { change_disk(at, deed::damage_disk, random_.between(1, 3)); }
  void wipe_disk(story_time at) { change_disk(at, deed::wipe_disk, 0); }

  /// The same name, and nothing else of what it was.
  void make_topic_again(story_time at) {
    const auto& topic = random_.one_of(story_.topics);
    step what;
    what.at = at;
    what.what = deed::delete_topic;
    what.topic = topic.name;
    add(what);
    what.at += pause();
    what.what = deed::create_topic;
    what.queues = random_.chance(50) ? topic.queues : 3;
    add(std::move(what));
  }
  void grow_topic(story_time at) {
    const auto& topic = random_.one_of(story_.topics);
    step what;
    what.at = at;
    what.what = deed::change_topic;
    what.topic = topic.name;
    what.queues = topic.queues + static_cast<std::int32_t>(random_.between(1, 4));
    add(std::move(what));
  }

  story& story_;
  dice& random_;
  int quick_;
  names brokers_, members_, senders_;
  std::vector<story_time> meetings_;
  std::map<std::string, story_time> busy_until_;
};

const std::array<trouble::episode, 20> trouble::episodes{&trouble::crash,
                                                         &trouble::restart,
                                                         &trouble::power_cut,
                                                         &trouble::freeze_broker,
                                                         &trouble::freeze_member,
                                                         &trouble::leave_and_return,
                                                         &trouble::lose_sender,
                                                         &trouble::lose_name_servers,
                                                         &trouble::cut,
                                                         &trouble::delay,
                                                         &trouble::lose,
                                                         &trouble::fill_disk,
                                                         &trouble::slow_disk,
                                                         &trouble::tear_disk,
                                                         &trouble::damage_disk,
                                                         &trouble::wipe_disk,
                                                         &trouble::move_clock,
                                                         &trouble::grow_topic,
                                                         &trouble::make_topic_again,
                                                         &trouble::crash};

} // namespace

void add_trouble(story& to, dice& random, int quick) {
  trouble{to, random, quick}.add_all();
  std::stable_sort(to.steps.begin(), to.steps.end(),
                   [](const step& one, const step& other) { return one.at < other.at; });
}

} // namespace cafmq::scenario
