#include <array>
#include <cstdint>
#include <deque>
#include <doctest/doctest.h>
#include <string_view>
#include <unordered_set>

namespace reign_model_test {

// The two arguments of docs/decisions/0016-one-master-acknowledges.md, as models small enough to
// look at everything that can happen. Without any one of the rules the search finds the fault, so
// the rules are needed, and the search looks where it should.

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

// -- copies: three members, one message, no clock -------------------------------------------------

enum class copy_rule : byte {
  all,
  drops_at_once,     ///< a slave that is behind is not waited for, though it may become the master
  adds_late,         ///< a newcomer is waited for only once the controllers have agreed
  takes_old_changes, ///< the controllers take a change that counts on what was before
  names_anybody,     ///< a member that is not in sync becomes the master
};

/// Sets of members are masks.
struct copy_world {
  static constexpr byte members = 3;
  static constexpr byte reigns = 3;
  static constexpr byte changes_max = 2; ///< so that there is an end
  struct master_view {
    byte in_sync = 0, revision = 0; ///< as the controllers have told it
    byte maybe = 0;                 ///< was asked for, and may have been agreed on
    byte caught_up = 0;
    byte confirmed = 0; ///< who has said that it has the message
    bool operator==(const master_view&) const = default;
  };

  copy_rule rule{};
  byte epoch = 0, in_sync = 0b011, revision = 0;
  std::array<byte, reigns> master{};
  std::array<byte, members> knows{}; ///< the epoch that each member knows
  byte has = 0;                      ///< the message is in these logs
  byte was_written = 0, was_acknowledged = 0;
  std::array<master_view, members> view{{{0b011, 0, 0, 0, 0}, {}, {}}};
  byte is_asked = 0, asked_epoch = 0, asked_revision = 0, asked_in_sync = 0;

  bool operator==(const copy_world&) const = default;

  static byte mask(byte who) { return static_cast<byte>(1 << who); }
  bool leads(byte who) const { return master[knows[who]] == who; }
  bool is_safe() const {
    const auto now = master[epoch];
    return !was_acknowledged || knows[now] != epoch || (has & mask(now)) != 0;
  }

  byte waited_for(const master_view& by) const {
    return rule == copy_rule::adds_late ? by.in_sync : by.in_sync | by.maybe | by.caught_up;
  }

  template <class Emit>
  void each_next(Emit emit) const {
    for (byte who = 0; who < members; ++who) {
      if (leads(who)) each_of_master(who, emit);
      if (knows[who] < epoch) emit(after_news(who));
    }
    if (is_asked) {
      auto next = *this;
      next.is_asked = next.asked_epoch = next.asked_revision = next.asked_in_sync = 0;
      emit(next); // lost
      if (rule == copy_rule::takes_old_changes
          || (asked_epoch == epoch && asked_revision == revision)) {
        next.in_sync = asked_in_sync;
        ++next.revision;
        emit(next);
      }
    }
    if (epoch + 1 < reigns) each_reign(emit);
  }

  /// The connection to a master may close at any moment, and it may live all the same.
  template <class Emit>
  void each_reign(Emit emit) const {
    for (byte who = 0; who < members; ++who) {
      if (who == master[epoch]) continue;
      if ((in_sync & mask(who)) == 0 && rule != copy_rule::names_anybody) continue;
      auto next = *this;
      ++next.epoch;
      ++next.revision;
      next.master[next.epoch] = who;
      next.in_sync |= mask(who);
      emit(next);
      next.in_sync = mask(who);
      emit(next);
    }
  }

  copy_world after_news(byte who) const {
    auto next = *this;
    next.knows[who] = epoch;
    next.view[who] = {};
    if (master[epoch] == who) next.view[who] = {in_sync, revision, 0, 0, byte(has & mask(who))};
    return next;
  }

  template <class Emit>
  void each_of_master(byte who, Emit emit) const {
    const auto& by = view[who];
    auto next = *this;
    if (!was_written) {
      next.was_written = 1;
      next.has |= mask(who);
      next.view[who].confirmed = mask(who);
      emit(next);
    }
    const byte needed = waited_for(by) | mask(who);
    if ((has & mask(who)) != 0 && (by.confirmed & needed) == needed) {
      next = *this;
      next.was_acknowledged = 1;
      emit(next);
    }
    for (byte slave = 0; slave < members; ++slave)
      if (slave != who && knows[slave] == knows[who]) each_copy(who, slave, emit);
    if (!is_asked && revision < changes_max) emit(after_question(who));
    if (knows[who] == epoch && by.revision < revision) {
      next = *this;
      next.view[who].in_sync = in_sync;
      next.view[who].revision = revision;
      next.view[who].maybe = 0;
      emit(next);
    }
  }

  template <class Emit>
  void each_copy(byte who, byte slave, Emit emit) const {
    auto next = *this;
    next.view[who].caught_up |= mask(slave);
    if ((has & mask(who)) != 0) {
      next.has |= mask(slave);
      next.view[who].confirmed |= mask(slave);
    } else {
      next.has &= static_cast<byte>(~mask(slave)); // the master does not have it: cut off
    }
    emit(next);
    next = *this;
    next.view[who].caught_up &= static_cast<byte>(~mask(slave)); // it is gone
    emit(next);
  }

  copy_world after_question(byte who) const {
    auto next = *this;
    auto& by = next.view[who];
    next.is_asked = 1;
    next.asked_epoch = knows[who];
    next.asked_revision = by.revision;
    next.asked_in_sync = by.caught_up | mask(who);
    by.maybe |= next.asked_in_sync;
    if (rule == copy_rule::drops_at_once) by.in_sync = next.asked_in_sync;
    return next;
  }
};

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

TEST_CASE("reign_model: a master that waits for copies can be replaced at any moment") {
  const auto sound = explore(copy_world{});
  CHECK(sound.is_safe);
  CHECK(sound.states > 1'000);
  for (const auto missing : {copy_rule::drops_at_once, copy_rule::adds_late,
                             copy_rule::takes_old_changes, copy_rule::names_anybody}) {
    CAPTURE(static_cast<int>(missing));
    copy_world world;
    world.rule = missing;
    CHECK_FALSE(explore(world).is_safe);
  }
}

} // namespace reign_model_test
