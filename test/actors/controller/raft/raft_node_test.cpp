#include <algorithm>
#include <doctest/doctest.h>
#include <map>

#include "raft_stage.hpp"

namespace raft_node_test {

using namespace cafmq;
using namespace std::chrono_literals;
using test::other_than;
using test::raft_stage;

TEST_CASE("raft_node: a single controller leads at once, and agrees with itself") {
  raft_stage stage{1};
  CHECK(stage.leader() == 1);
  stage.propose(1, "x");
  CHECK(stage.outcomes.at("x") == agreement::reached);
  bool is_proved = false;
  stage.node(1).prove([&](bool leads) { is_proved = leads; });
  CHECK(is_proved);
}

TEST_CASE("raft_node: three controllers elect one, and all carry out what it takes") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  stage.propose(leader, "x");
  stage.propose(leader, "y");
  stage.propose(other_than(leader), "z");
  stage.run(1s);
  CHECK(stage.outcomes
        == std::map<std::string, agreement>{
          {"x", agreement::reached}, {"y", agreement::reached}, {"z", agreement::refused}});
  for (std::uint64_t id = 1; id <= 3; ++id) {
    CHECK(stage.done_by(id) == std::vector<std::string>{"x", "y"});
    CHECK(stage.node(id).leader() == leader);
  }
}

TEST_CASE("raft_node: a leader that was cut off cannot prove that it leads") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  std::vector<bool> proofs;
  auto note = [&](bool leads) { proofs.push_back(leads); };
  stage.node(leader).prove(note);
  stage.run(50ms);
  CHECK(proofs == std::vector{true});
  stage.node(other_than(leader)).prove(note);
  CHECK(proofs == std::vector{true, false});
  stage.join({other_than(leader), other_than(leader, other_than(leader))});
  CHECK(stage.node(leader).leads());
  stage.node(leader).prove(note);
  stage.run(5s);
  CHECK(proofs == std::vector{true, false, false});
}

TEST_CASE("raft_node: a controller that has lost its disk forgets no agreement, and comes back") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  const auto lost = other_than(leader), away = other_than(leader, lost);
  stage.run(200ms);
  stage.join({leader, lost});
  stage.propose(leader, "x"); // the third one does not have it
  stage.run(500ms);
  REQUIRE(stage.outcomes.at("x") == agreement::reached);
  stage.wipe(lost);
  stage.start(lost);
  stage.crash(leader);
  stage.heal();
  stage.run(5s);
  CHECK(stage.leader() == 0); // x would be gone
  CHECK(stage.node(lost).problem().find("no response yet from controller " + std::to_string(leader))
        != std::string::npos);
  stage.start(leader);
  stage.await_leader();
  stage.run(5s);
  CHECK(stage.node(lost).problem().empty());
  CHECK(stage.done_by(lost) == std::vector<std::string>{"x"});
  stage.crash(away); // its vote counts again
  stage.propose(stage.await_leader(), "y");
  stage.run(5s);
  CHECK(stage.done_by(lost) == std::vector<std::string>{"x", "y"});
}

namespace {

void play_faults(raft_stage& stage, std::mt19937_64& chance) {
  int proposed = 0;
  for (int step = 0; step < 60; ++step) {
    const auto who = 1 + chance() % 3;
    switch (chance() % 7) {
      case 0: stage.join({who, other_than(who)}); break;
      case 1: stage.heal(); break;
      case 2: stage.loss_percent = 10; break;
      case 3: stage.lives(who) ? stage.lose_power(who) : stage.start(who); break;
      case 4: {
        bool all_sound = true;
        for (std::uint64_t id = 1; id <= 3; ++id)
          all_sound = all_sound && stage.lives(id) && stage.node(id).problem().empty();
        if (!all_sound) break;
        stage.wipe(who);
        stage.start(who);
        break;
      }
      case 5:
        if (const auto leader = stage.leader()) stage.node(leader).resign();
        break;
      default: break;
    }
    for (std::uint64_t id = 1; id <= 3; ++id)
      if (stage.lives(id) && stage.node(id).leads()) stage.propose(id, std::to_string(++proposed));
    stage.run(std::chrono::milliseconds{chance() % 1'500});
  }
}

} // namespace

TEST_CASE("raft_node: whatever fails, no agreement is lost, and after it they go on") {
  for (unsigned seed = 1; seed <= 25; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 chance{seed};
    raft_stage stage{3, seed};
    play_faults(stage, chance);
    stage.heal();
    for (std::uint64_t id = 1; id <= 3; ++id)
      if (!stage.lives(id)) stage.start(id);
    stage.run(5s);
    stage.propose(stage.await_leader(), "last");
    stage.run(5s);
    if (stage.outcomes.at("last") != agreement::reached) { // another one was just elected
      stage.outcomes.erase("last");
      stage.propose(stage.await_leader(), "last");
      stage.run(5s);
    }
    const auto& done = stage.done_by(1);
    CHECK(done.back() == "last");
    CHECK(done == stage.done_by(2));
    CHECK(done == stage.done_by(3));
    for (const auto& outcome : stage.outcomes) {
      const auto& command = outcome.first;
      const auto how = outcome.second;
      CAPTURE(command);
      const auto count = std::ranges::count(done, command);
      CHECK((how == agreement::unknown || count == (how == agreement::reached ? 1 : 0)));
    }
  }
}

TEST_CASE("raft_node: the election timeouts of two controllers never end at the same tick") {
  for (const std::uint64_t members : {1U, 3U, 5U}) {
    std::map<int, std::uint64_t> owners; // by tick
    for (std::uint64_t id = 1; id <= members; ++id)
      for (std::uint64_t random = 0; random < 20; ++random) {
        const int delay = election_delay({.id = id, .members = members}, 500, 1'000, random);
        CHECK((delay >= 500 && delay <= 1'000));
        CHECK(owners.try_emplace(delay / 100, id).first->second == id);
      }
    CHECK(owners.size() == 5);
  }
  CHECK(election_delay({.id = 7, .members = 7}, 500, 1'000, 123) == 623); // too few ticks
}

} // namespace raft_node_test
