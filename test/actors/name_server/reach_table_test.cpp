#include <doctest/doctest.h>
#include <set>

#include "actors/name_server/reach_table.hpp"

namespace reach_table_test {

using namespace cafmq;

namespace {

/// Name server "n1" of three, with the masters of "a" and "b" at addresses of the same names.
struct observer {
  observer() { run(5); }

  void run(int rounds) {
    for (; rounds > 0; --rounds) {
      table.begin_round(registered);
      for (const auto& one : registered)
        if (!silent.contains(one.address))
          table.take_probe(one.address, {!without_lease.contains(one.address), servers});
      for (const auto& peer : table.peers())
        if (!silent.contains(peer)) table.peer_responded(peer);
      if (!silent.contains("n2")) table.take_report("n2", of_n2);
    }
  }

  bool is_ready() const { return table.status().obstacle.empty(); }

  reach_table table;
  std::vector<std::string> servers{"n1", "n2", "n3"};
  std::vector<reach_table::registered_replica> registered{{"a", {"a"}, true, false, true},
                                                          {"b", {"b"}, true, false, true}};
  std::set<std::string> silent, without_lease;
  report_reach of_n2{{{{"a"}, true, true}, {{"b"}, true, true}}};
};

} // namespace

TEST_CASE_FIXTURE(observer, "reach_table: it is not ready while another reaches one master more") {
  SUBCASE("the master is silent") { silent = {"b"}; }
  SUBCASE("the master has no lease") { without_lease = {"b"}; }
  SUBCASE("only an acting slave is here") { registered[1] = {"b", {"b"}, false, true, true}; }
  run(2);
  CHECK(is_ready());
  run(3);
  CHECK(table.status().obstacle.find("master of b") != std::string::npos);
  silent = without_lease = {};
  registered[1] = {"b", {"b"}, true, false, true};
  run(1);
  CHECK(is_ready());
}

TEST_CASE_FIXTURE(observer, "reach_table: it stays ready unless another serves strictly better") {
  silent = {"b"};
  SUBCASE("nobody reaches b") { of_n2.brokers.pop_back(); }
  SUBCASE("the other lacks a") { of_n2.brokers.erase(of_n2.brokers.begin()); }
  SUBCASE("the other has only a slave of a") { of_n2.brokers[0].has_master = false; }
  SUBCASE("b does not register here") { of_n2.brokers[1].lists_receiver = false; }
  SUBCASE("the other has failed with b") { silent.insert("n2"); }
  for (int round = 0; round < 10; ++round) {
    run(1);
    CHECK(is_ready());
  }
  CHECK(table.status().silent_replicas == std::vector<std::string>{"b"});
}

TEST_CASE_FIXTURE(observer, "reach_table: without a master, silence of the others isolates it") {
  without_lease = {"a", "b"};
  of_n2 = {};
  SUBCASE("they are silent, and their connections time out") {
    silent = {"n2", "n3"};
    run(3);
    CHECK_FALSE(is_ready());
    table.peer_closed("n2");
    table.peer_closed("n3");
    registered.clear();
    run(1'000);
    CHECK_FALSE(is_ready());
  }
  SUBCASE("they have exited") {
    silent = {"n2", "n3"};
    table.peer_closed("n2");
    table.peer_closed("n3");
    run(10);
    CHECK(is_ready());
  }
  SUBCASE("one has exited, and a connection to it is neither accepted nor refused") {
    silent = {"n2", "n3"};
    table.peer_closed("n3");
    run(10);
    CHECK(is_ready());
    table.peer_dialed("n3");
    run(3);
    CHECK_FALSE(is_ready());
  }
  SUBCASE("one of them responds") {
    silent = {"a", "b", "n3"};
    run(10);
    CHECK(is_ready());
  }
  SUBCASE("it has a master of its own") {
    without_lease = {};
    silent = {"b", "n2", "n3"};
    run(10);
    CHECK(is_ready());
  }
}

TEST_CASE_FIXTURE(observer, "reach_table: one of two is isolated only if no replica responds") {
  servers.pop_back();
  run(130);
  REQUIRE(table.peers() == servers);
  without_lease = {"a"};
  silent = {"b", "n2"};
  run(10);
  CHECK(is_ready());
  silent.insert("a");
  run(3);
  CHECK_FALSE(is_ready());
}

TEST_CASE_FIXTURE(observer, "reach_table: Apache's master counts while registered") {
  registered[1].takes_probes = false;
  silent = {"b"};
  run(10);
  CHECK(is_ready());
  CHECK(table.report_for("n2").brokers.size() == 2);
  CHECK_FALSE(table.report_for("n4").brokers[0].lists_receiver);
}

} // namespace reach_table_test
