#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <doctest/doctest.h>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "actors/rules/quorum.hpp"

namespace reign_model_test {

// The arguments of the decisions 0016 (leases) and 0034 (quorums), as models small enough to look
// at everything that can happen. Without any one of the rules the search finds the fault, so the
// rules are needed, and the search looks where it should.

namespace {

struct outcome {
  std::size_t states = 0;
  bool is_safe = true;
};

template <class World>
struct hash_of {
  std::size_t operator()(const World& world) const {
    return std::hash<std::string_view>{}(
      {reinterpret_cast<const char*>(&world), sizeof(World)}); // bytes only, no padding
  }
};

/// Every world that can come from `first`, each step of `World::each_next` at a time.
template <class World>
outcome explore(const World& first) {
  static_assert(std::has_unique_object_representations_v<World>);
  std::unordered_set<World, hash_of<World>> seen{first};
  std::deque<World> waiting{first};
  outcome result;
  while (!waiting.empty() && result.is_safe) {
    const auto world = waiting.front();
    waiting.pop_front();
    world.each_next([&](const World& next) {
      result.is_safe = result.is_safe && next.is_safe();
      if (seen.insert(next).second) waiting.push_back(next);
    });
  }
  result.states = seen.size();
  return result;
}

using byte = std::uint8_t;

// -- leases: two members, and a clock -------------------------------------------------------------

constexpr byte lease = 2;
constexpr byte epochs = 4;

enum class lease_rule : byte {
  all,
  without_wait,       ///< the controllers name another master though the lease may go on
  without_first_wait, ///< a new leading controller does not wait for what the former has granted
  from_answer,        ///< the master counts its lease from the answer, not from its question
  without_proof,      ///< a controller that was replaced still grants
};

struct lease_world {
  /// Something on its way; 0: nothing, else 1 + its age since the member has asked.
  using letter = byte;

  lease_rule rule{};
  byte epoch = 0;              ///< the master is member epoch % 2
  byte wait = lease;           ///< of the leading controller, before it may end the reign
  byte deposed = 0;            ///< 1 + the epoch that a replaced controller still believes in
  std::array<byte, 2> knows{}; ///< the epoch that each member knows
  std::array<byte, 2> left{};  ///< of its lease
  std::array<letter, 2> question{};
  std::array<letter, 2> answer{};
  std::array<byte, 2> answer_epoch{};

  bool operator==(const lease_world&) const = default;

  bool may_acknowledge(byte who) const { return knows[who] % 2 == who && left[who] > 0; }
  bool is_safe() const { return !may_acknowledge(0) || !may_acknowledge(1); }

  template <class Emit>
  void each_next(Emit emit) const {
    emit(after_tick());
    for (byte who = 0; who < 2; ++who)
      each_letter(who, emit);
    if (epoch + 1 < epochs && (wait == 0 || rule == lease_rule::without_wait)) {
      auto next = *this;
      ++next.epoch;
      next.wait = lease;
      emit(next);
    }
    auto replaced = *this;
    replaced.wait = rule == lease_rule::without_first_wait ? byte{0} : lease;
    if (rule == lease_rule::without_proof) replaced.deposed = epoch + 1;
    emit(replaced);
  }

  lease_world after_tick() const {
    auto next = *this;
    if (next.wait > 0) --next.wait;
    for (byte who = 0; who < 2; ++who) {
      if (next.left[who] > 0) --next.left[who];
      if (next.question[who] > 0 && next.question[who] <= lease) ++next.question[who];
      if (next.answer[who] > 0 && next.answer[who] <= lease) ++next.answer[who];
    }
    return next;
  }

  template <class Emit>
  void each_letter(byte who, Emit emit) const {
    auto next = *this;
    if (question[who] == 0) {
      next.question[who] = 1;
      emit(next);
    } else {
      next.question[who] = 0;
      emit(next); // lost
      next.answer[who] = question[who];
      next.answer_epoch[who] = epoch;
      if (epoch % 2 == who) next.wait = lease;
      emit(next);
      if (deposed > 0) {
        next.wait = wait;
        next.answer_epoch[who] = deposed - 1;
        emit(next);
      }
    }
    if (answer[who] == 0) return;
    next = *this;
    next.answer[who] = 0;
    emit(next); // lost
    if (answer_epoch[who] < knows[who]) return;
    next.knows[who] = answer_epoch[who];
    const byte age = rule == lease_rule::from_answer ? 0 : answer[who] - 1;
    next.left[who] = next.knows[who] % 2 == who ? lease - age : 0;
    emit(next);
  }
};

// -- quorums: three replicas, no clock ------------------------------------------------------------

enum class quorum_rule : byte {
  all,
  without_fence,     ///< a replica goes on following after it has voted
  one_vote,          ///< an election does not wait for its quorum
  counts_old_epochs, ///< a record of an earlier epoch needs only the write quorum
  proposes_early,    ///< a set is proposed before it has all acknowledged records
  drops_at_once,     ///< the agreed set is not waited for once another is proposed
  adds_late,         ///< a proposed set is waited for only once it is agreed
  takes_old_changes, ///< the controllers take a change that counts on an earlier revision
};

/// It acknowledges and elects by the product's own `committed_position` and `electable`. Messages
/// can be late or lost, and a master can be replaced at any moment without knowing it.
struct quorum_world {
  static constexpr byte replicas = 3, records = 2, epochs_max = 4;
  /// A mask of members, and this bit for a quorum of two. 0: none.
  static constexpr byte two_suffice = 8, everybody = 7;
  /// The epoch of each record, from 1 on; 0 behind the end.
  using log = std::array<byte, records>;
  struct master_view {
    byte agreed = 0, proposed = 0, revision = 0, epoch_start = 0;
    std::array<byte, replicas> confirmed{};
    bool operator==(const master_view&) const = default;
  };

  quorum_rule rule{};
  byte epochs = 0, changes_left = 0; ///< so that there is an end
  byte epoch = 1, set = everybody | two_suffice, revision = 0;
  std::array<byte, epochs_max + 1> master{};
  std::array<byte, replicas> knows{1, 1, 1};
  std::array<byte, replicas> fenced{}; ///< 1: in the epoch that it knows
  std::array<byte, replicas> voted{};  ///< 1 + its tip, in the present epoch
  std::array<log, replicas> logs{};
  std::array<master_view, replicas> view{{{everybody | two_suffice}, {}, {}}};
  log acknowledged{};
  byte has_conflict = 0;
  byte sent = 0, sent_epoch = 0, sent_revision = 0; ///< a change on its way to the controllers

  bool operator==(const quorum_world&) const = default;

  static bool has(byte mask, byte who) { return ((mask >> who) & 1) != 0; }
  static byte length(const log& of) { return byte(std::ranges::find(of, 0) - of.begin()); }
  static const cafmq::replica_set& set_of(byte mask) {
    static const auto all = [] {
      std::array<cafmq::replica_set, 16> sets;
      for (byte one = 0; one < sets.size(); ++one) {
        for (byte who = 0; who < replicas; ++who)
          if (has(one, who)) sets[one].members.push_back(who);
        sets[one].quorum = (one & two_suffice) != 0 ? 2 : 0;
      }
      return sets;
    }();
    return all[mask];
  }

  bool leads(byte who) const { return master[knows[who]] == who; }
  bool is_safe() const {
    const auto& own = logs[master[epoch]];
    return !has_conflict
           && std::equal(acknowledged.begin(), acknowledged.begin() + length(acknowledged),
                         own.begin());
  }

  byte committed(byte who, byte mask) const {
    const auto& by = view[who];
    const cafmq::log_position start{rule == quorum_rule::counts_old_epochs ? 0 : by.epoch_start};
    return byte(cafmq::committed_position(set_of(mask), start, [&](std::int64_t id) {
                  return cafmq::log_position{id == who ? length(logs[who]) : by.confirmed[id]};
                }).value);
  }

  /// Every master acknowledges all that it may, at once.
  quorum_world settled() const {
    auto next = *this;
    for (byte who = 0; who < replicas; ++who) {
      if (!leads(who)) continue;
      const auto& by = view[who];
      byte end = records;
      if (by.proposed == 0 || rule != quorum_rule::drops_at_once) end = committed(who, by.agreed);
      if (by.proposed != 0 && rule != quorum_rule::adds_late)
        end = std::min(end, committed(who, by.proposed));
      for (byte i = 0; i < end; ++i) {
        next.has_conflict |= next.acknowledged[i] != 0 && next.acknowledged[i] != logs[who][i];
        next.acknowledged[i] = logs[who][i];
      }
    }
    return next;
  }

  template <class Emit>
  void each_next(Emit emit) const {
    const auto settle = [&](const quorum_world& next) { emit(next.settled()); };
    for (byte who = 0; who < replicas; ++who) {
      if (leads(who)) each_of_master(who, settle);
      if (knows[who] < epoch) settle(after_news(who));
    }
    if (sent != 0) {
      auto next = *this;
      next.sent = next.sent_epoch = next.sent_revision = 0;
      emit(next); // lost
      if (rule == quorum_rule::takes_old_changes
          || (sent_epoch == epoch && sent_revision == revision)) {
        next.set = sent;
        ++next.revision;
        emit(next);
      }
    }
    if (epoch < epochs) each_of_election(emit);
  }

  quorum_world after_news(byte who) const {
    auto next = *this;
    next.knows[who] = epoch;
    next.fenced[who] = 0;
    next.view[who] = {};
    if (master[epoch] == who) next.view[who] = {set, 0, revision, length(logs[who])};
    return next;
  }

  template <class Emit>
  void each_of_election(Emit emit) const {
    const bool needs_votes = (set & two_suffice) != 0 && rule != quorum_rule::one_vote;
    std::vector<cafmq::vote> votes;
    for (byte who = 0; who < replicas; ++who) {
      if (!has(set, who)) continue;
      if (voted[who] != 0) votes.push_back({who, {(voted[who] - 1) / 4, {(voted[who] - 1) % 4}}});
      if (!needs_votes || who == master[epoch]) emit(after_election(who));
      if (needs_votes && voted[who] == 0 && knows[who] == epoch) emit(after_vote(who));
    }
    if (needs_votes)
      for (const auto winner : cafmq::electable(set_of(set), votes))
        emit(after_election(byte(winner)));
  }

  /// A master votes only after a restart, which ends its leading.
  quorum_world after_vote(byte who) const {
    auto next = *this;
    const auto end = length(logs[who]);
    next.voted[who] = byte(4 * (end == 0 ? 0 : logs[who][end - 1]) + end + 1);
    next.fenced[who] = rule != quorum_rule::without_fence;
    return next;
  }

  quorum_world after_election(byte who) const {
    auto next = *this;
    next.master[++next.epoch] = who;
    next.voted = {};
    next.revision = 0;
    // The winner's earlier epoch ends with the news; its log no longer changes before that.
    return next.after_news(who).settled();
  }

  template <class Emit>
  void each_of_master(byte who, Emit emit) const {
    if (fenced[who]) return;
    const auto& by = view[who];
    if (const auto end = length(logs[who]); end < records) {
      auto next = *this;
      next.logs[who][end] = knows[who];
      emit(next);
    }
    for (byte slave = 0; slave < replicas; ++slave)
      if (slave != who && knows[slave] == knows[who] && !fenced[slave])
        emit(after_copy(who, slave));
    if (knows[who] == epoch && by.revision < revision) {
      auto next = *this;
      next.view[who].agreed = set;
      next.view[who].revision = revision;
      next.view[who].proposed = 0;
      emit(next);
    }
    if (changes_left == 0 || sent != 0 || by.proposed != 0) return;
    for (const byte wanted : {1, 2, 3, 4, 5, 6, 7, 15})
      if (has(wanted, who) && wanted != by.agreed
          && (committed(who, wanted) == length(logs[who]) || rule == quorum_rule::proposes_early))
        emit(after_proposal(who, wanted));
  }

  /// The slave truncates what differs, and otherwise takes one more record.
  quorum_world after_copy(byte who, byte slave) const {
    auto next = *this;
    auto& copy = next.logs[slave];
    auto common = byte(std::ranges::mismatch(copy, logs[who]).in1 - copy.begin());
    common = std::min(common, length(copy));
    if (common < length(copy))
      std::fill(copy.begin() + common, copy.end(), 0);
    else if (common < length(logs[who]) && view[who].confirmed[slave] == common)
      copy[common] = logs[who][common];
    next.view[who].confirmed[slave] = length(copy);
    return next;
  }

  quorum_world after_proposal(byte who, byte wanted) const {
    auto next = *this;
    --next.changes_left;
    next.sent = next.view[who].proposed = wanted;
    next.sent_epoch = knows[who];
    next.sent_revision = view[who].revision;
    return next;
  }
};

quorum_world bounded(byte last_epoch, byte changes, quorum_rule rule = quorum_rule::all) {
  quorum_world world;
  world.rule = rule;
  world.epochs = last_epoch;
  world.changes_left = changes;
  return world;
}

} // namespace

TEST_CASE("reign_model: two members never hold a lease at once, and each rule is needed for it") {
  const auto sound = explore(lease_world{});
  CHECK(sound.is_safe);
  CHECK(sound.states > 1'000);
  for (const auto missing : {lease_rule::without_wait, lease_rule::without_first_wait,
                             lease_rule::from_answer, lease_rule::without_proof}) {
    CAPTURE(static_cast<int>(missing));
    lease_world world;
    world.rule = missing;
    CHECK_FALSE(explore(world).is_safe);
  }
}

TEST_CASE("D30 reign_model: every elected master has all acknowledged records") {
  for (const auto& world : {bounded(4, 0), bounded(3, 1), bounded(2, 3)}) {
    const auto sound = explore(world);
    CHECK(sound.is_safe);
    CHECK(sound.states > 10'000);
  }
}

TEST_CASE("D30 reign_model: each rule of the quorums is needed") {
  using enum quorum_rule;
  CHECK_FALSE(explore(bounded(4, 0, counts_old_epochs)).is_safe);
  for (const auto missing :
       {without_fence, one_vote, proposes_early, drops_at_once, adds_late, takes_old_changes}) {
    CAPTURE(static_cast<int>(missing));
    CHECK_FALSE(explore(bounded(3, 1, missing)).is_safe);
  }
}

} // namespace reign_model_test
