#pragma once

#include <doctest/doctest.h>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "actors/controller/raft/raft_node.hpp"
#include "support/faulty_directory.hpp"

namespace cafmq::test {

/// One of three controllers that is none of these.
inline std::uint64_t other_than(std::uint64_t one, std::uint64_t another = 0) {
  for (std::uint64_t id = 1; id <= 3; ++id)
    if (id != one && id != another) return id;
  return 0;
}

/// Controllers on virtual time, with a network that loses, delays and reorders, and disks that
/// outlive them. Whatever any of them carries out must be the same at the same place everywhere.
class raft_stage {
public:
  using id = std::uint64_t;
  using milliseconds = std::chrono::milliseconds;

  explicit raft_stage(id members = 3, unsigned seed = 1) : members_(members), chance_(seed) {
    for (id one = 1; one <= members; ++one) {
      wipe(one);
      start(one);
    }
  }

  void start(id who) {
    auto& at = machines_[who];
    at.disk = std::make_unique<raft_disk>(*at.directory);
    const auto opened = at.disk->open();
    REQUIRE_MESSAGE(opened, sentence(opened.error()));
    at.done.clear();
    at.node = std::make_unique<raft_node>(
      raft_settings{who, members_, milliseconds{500}, milliseconds{100}}, *at.disk,
      raft_ports{[this, who](id to, std::string letter) { transmit(who, to, std::move(letter)); },
                 [this] { return chance_(); },
                 [this, who](std::string_view command) { return carry_out(who, command); },
                 [this, who] { return image(who); },
                 [this, who](std::string_view text) { return restore(who, text); }});
    at.node->start(now_);
  }
  void crash(id who) {
    machines_[who].node.reset();
    machines_[who].disk.reset();
  }
  void lose_power(id who) {
    crash(who);
    machines_[who].directory->lose_unsynced();
  }
  void wipe(id who) {
    crash(who);
    machines_[who].directory = std::make_unique<faulty_directory>();
  }
  bool lives(id who) const { return machines_.at(who).node != nullptr; }
  raft_node& node(id who) { return *machines_[who].node; }
  faulty_directory& directory(id who) { return *machines_[who].directory; }

  /// Only these reach each other; the others nobody.
  void join(std::set<id> who) { joined_ = std::move(who); }
  void heal() {
    join({});
    loss_percent = 0;
    change = nullptr;
  }

  void run(milliseconds duration) {
    for (const auto end = now_ + duration; now_ < end;) {
      ++now_;
      for (auto next = letters_.begin(); next != letters_.end() && next->first <= now_;
           next = letters_.begin()) {
        const auto [from, to, bytes] = std::move(next->second);
        letters_.erase(next);
        if (lives(to) && reaches(from, to)) node(to).receive(from, bytes, now_);
      }
      for (auto& [who, at] : machines_)
        if (at.node && now_.count() % 100 == static_cast<int>(who)) at.node->tick(now_);
    }
  }
  bool run_until(const std::function<bool()>& condition,
                 milliseconds limit = milliseconds{20'000}) {
    for (const auto end = now_ + limit; now_ < end && !condition();)
      run(milliseconds{1});
    return condition();
  }

  /// Who leads and can reach a majority; 0: nobody.
  id leader() {
    id result = 0;
    for (auto& [who, at] : machines_)
      if (at.node && at.node->leads() && (result == 0 || node(result).term() < at.node->term()))
        result = who;
    return result;
  }
  id await_leader() {
    REQUIRE(run_until([&] { return leader() != 0; }));
    return leader();
  }
  /// The outcome is in `outcomes` once it is known.
  void propose(id who, const std::string& command) {
    node(who).propose(command, [this, command](agreement how, const std::string&) {
      REQUIRE_FALSE(outcomes.contains(command));
      outcomes[command] = how;
    });
  }

  const std::vector<std::string>& done_by(id who) { return machines_[who].done; }

  std::map<std::string, agreement> outcomes;
  unsigned loss_percent = 0;
  milliseconds delay_max{10};
  /// Sees each letter on its way, and may change it; false: it is lost.
  std::function<bool(id from, id to, raft_letter& letter)> change;

private:
  struct machine {
    std::unique_ptr<faulty_directory> directory{};
    std::unique_ptr<raft_disk> disk{};
    std::vector<std::string> done{};
    std::unique_ptr<raft_node> node{};
  };
  struct letter_on_its_way {
    id from, to;
    std::string bytes;
  };

  bool reaches(id from, id to) const {
    return joined_.empty() || (joined_.contains(from) && joined_.contains(to));
  }

  void transmit(id from, id to, std::string bytes) {
    if (chance_() % 100 < loss_percent || !reaches(from, to)) return;
    auto letter = read_letter(bytes);
    REQUIRE(letter);
    if (change && !change(from, to, *letter)) return;
    const auto delay = 1 + chance_() % static_cast<std::uint64_t>(delay_max.count());
    letters_.emplace(now_ + milliseconds{delay},
                     letter_on_its_way{from, to, write_letter(*letter)});
  }

  std::string carry_out(id who, std::string_view command) {
    auto& done = machines_[who].done;
    done.emplace_back(command);
    if (done.size() > agreed_.size()) agreed_.emplace_back(command);
    CHECK_MESSAGE(agreed_[done.size() - 1] == command, "controller ", who, " has carried out ",
                  std::string{command}, " where another one has ", agreed_[done.size() - 1]);
    return "done " + std::string{command};
  }
  std::string image(id who) {
    std::string result;
    for (const auto& one : machines_[who].done)
      result += one + "\n";
    return result;
  }
  bool restore(id who, std::string_view text) {
    auto& done = machines_[who].done;
    done.clear();
    std::istringstream lines{std::string{text}};
    for (std::string line; std::getline(lines, line);)
      carry_out(who, line);
    return true;
  }

  id members_;
  std::mt19937_64 chance_;
  milliseconds now_{0};
  std::map<id, machine> machines_;
  std::multimap<milliseconds, letter_on_its_way> letters_;
  std::set<id> joined_;
  std::vector<std::string> agreed_;
};

} // namespace cafmq::test
