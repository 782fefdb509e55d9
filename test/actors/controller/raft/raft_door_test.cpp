#include <doctest/doctest.h>

#include "raft_stage.hpp"

using namespace cafmq;
using namespace std::chrono_literals;
using test::other_than;
using test::raft_stage;

TEST_CASE("raft_door: what a leader takes after it was cut off is never carried out") {
  raft_stage stage;
  const auto former = stage.await_leader();
  stage.join({other_than(former), other_than(former, other_than(former))});
  stage.propose(former, "lost");
  REQUIRE(stage.run_until([&] { return stage.leader() != former && stage.leader() != 0; }));
  stage.propose(stage.leader(), "kept");
  stage.heal();
  stage.run(3s);
  CHECK(stage.outcomes.at("lost") == agreement::unknown);
  CHECK(stage.outcomes.at("kept") == agreement::reached);
  CHECK(stage.done_by(former) == std::vector<std::string>{"kept"});
}

TEST_CASE("raft_door: a leader that resigns is followed at once") {
  raft_stage stage;
  const auto former = stage.await_leader();
  stage.run(500ms);
  stage.node(former).resign();
  stage.run(50ms);
  CHECK(stage.leader() != 0);
  CHECK(stage.leader() != former);
}

// Figure 8 of the Raft paper: a record of a former term is on a majority of disks, and yet can be
// overwritten.
TEST_CASE("raft_door: a record of a former term is not agreed before one of the leader's own is") {
  raft_stage stage;
  const auto a = stage.await_leader();
  stage.run(500ms);
  stage.join({other_than(a), other_than(a, other_than(a))});
  stage.propose(a, "x"); // on its own disk alone
  // b is elected, but nobody gets a record from it.
  std::uint64_t b = 0;
  stage.change = [&](std::uint64_t from, auto, raft_letter& letter) {
    const auto* more = std::get_if<append_request>(&letter);
    if (more == nullptr || more->records.empty()) return true;
    b = from;
    return false;
  };
  REQUIRE(stage.run_until([&] {
    // A leader that took commands before its barrier would write this one.
    for (std::uint64_t id = 1; id <= 3; ++id)
      if (id != a && stage.node(id).leads() && !stage.outcomes.contains("z"))
        stage.propose(id, "z");
    return b != 0;
  }));
  stage.crash(b);
  const auto v = other_than(a, b);
  // a leads again, and v gets x from it, but no record of its new term.
  const auto former_term = stage.node(a).term();
  stage.join({a, v});
  stage.change = [&](auto, auto, raft_letter& letter) {
    if (auto* more = std::get_if<append_request>(&letter))
      std::erase_if(more->records, [&](const auto& one) { return one.term > former_term; });
    return true;
  };
  stage.run(3s);
  stage.crash(a);
  stage.heal();
  stage.start(b);
  stage.await_leader();
  stage.propose(stage.leader(), "y");
  stage.start(a);
  stage.run(3s); // the stage checks that nothing carried out was taken back
  CHECK(stage.outcomes.at("y") == agreement::reached);
}

TEST_CASE("raft_door: a controller that was away for long gets the table in place of the records") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  const auto away = other_than(leader);
  stage.crash(away);
  for (int i = 0; i < 1'100; ++i) {
    stage.propose(leader, std::to_string(i));
    if (i % 10 == 9) stage.run(200ms);
  }
  REQUIRE(stage.run_until([&] { return stage.outcomes.size() == 1'100; }));
  stage.start(away);
  stage.run(5s);
  CHECK(stage.done_by(away).size() == 1'100);
}

TEST_CASE("raft_door: a controller whose disk fails says nothing more, and goes on from the disk") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  stage.run(200ms);
  stage.directory(leader).now.syncs_fail = true;
  stage.propose(leader, "x");
  CHECK(stage.node(leader).failure());
  CHECK(stage.outcomes.at("x") == agreement::unknown);
  stage.directory(leader).now.syncs_fail = false;
  stage.run(3s);
  stage.lose_power(leader);
  stage.start(leader);
  stage.propose(stage.await_leader(), "y");
  stage.run(3s);
  CHECK(stage.done_by(leader).back() == "y");
}

TEST_CASE("raft_door: a controller stops when a leader contradicts a committed record") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  stage.propose(leader, "x");
  stage.run(1s);
  const auto follower = other_than(leader);
  REQUIRE(stage.done_by(follower) == std::vector<std::string>{"x"});
  stage.change = [&](auto, std::uint64_t to, raft_letter& letter) {
    if (auto* more = std::get_if<append_request>(&letter); more != nullptr && to == follower)
      --more->previous_term;
    return true;
  };
  stage.run(1s);
  CHECK(sentence(stage.node(follower).failure()).find("contradicts") != std::string::npos);
  CHECK_FALSE(stage.node(other_than(leader, follower)).failure());
}

TEST_CASE("raft_door: a campaign right after the start elects its controller at once") {
  raft_stage stage;
  stage.run(150ms);
  stage.node(2).campaign(150ms);
  stage.run(100ms);
  CHECK(stage.leader() == 2);
}

TEST_CASE("raft_door: a command does not wait for a heartbeat, whenever the last one came") {
  raft_stage stage;
  const auto leader = stage.await_leader();
  stage.run(1s);
  for (int i = 0; i < 20; ++i) {
    const auto command = std::to_string(i);
    stage.propose(leader, command);
    stage.run(2 * stage.delay_max);
    CHECK(stage.outcomes.contains(command));
    stage.run(317ms);
  }
}
