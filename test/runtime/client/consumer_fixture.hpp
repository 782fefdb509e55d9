#pragma once

#include <chrono>
#include <doctest/doctest.h>
#include <string>

#include "runtime/client/producer.hpp"
#include "runtime/node/node.hpp"

namespace cafmq::test {

/// A node in memory, a client of it, and messages to consume.
struct consumer_fixture {
  consumer_fixture() : members(settings()), sender(members, {.producer_group = "tests"}) {}

  client_config settings() const {
    client_config config;
    config.namesrv_addr = {server.name_server_address()};
    return config;
  }
  void send(int count, const std::string& tag = {}) {
    for (int i = 0; i < count; ++i) {
      message m{{"orders"}, std::to_string(sent++), {}, 0};
      if (!tag.empty()) m.set(property::tags, tag);
      auto stored = sender.send(m);
      REQUIRE_MESSAGE(stored, stored.message());
    }
  }

  node server{embedded_node_config()};
  client members;
  producer sender;
  int sent = 0;
};

inline consumer_config group(const std::string& name) {
  consumer_config config;
  config.consumer_group = name;
  config.from = consume_from::first_offset;
  return config;
}

/// Asks a consumer until it knows why nothing comes.
template <class Consumer>
std::string await_problem(const Consumer& consumer) {
  std::string problem;
  auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  while (problem.empty() && std::chrono::steady_clock::now() < deadline)
    problem = consumer.problem();
  return problem;
}

} // namespace cafmq::test
