#include <atomic>
#include <doctest/doctest.h>
#include <latch>
#include <memory>
#include <netdb.h>
#include <thread>

#include "runtime/net/host_resolver.hpp"

namespace cafmq::test::host_resolver_test {

using namespace std::chrono_literals;
using texts = std::vector<std::string>;

TEST_CASE("host_resolver: the last good address outlasts any failure of DNS") {
  resolved_host next;
  host_resolver resolver{[&](const std::string&) { return next; }, 1h};
  const auto resolve_with = [&](const resolved_host& response) {
    next = response;
    return resolver.resolve("mq1");
  };
  CHECK(resolve_with({EAI_AGAIN}).failure == EAI_AGAIN);
  CHECK(resolve_with({0, {"127.0.0.1"}}).addresses == texts{"127.0.0.1"});
  CHECK(resolve_with({0, {"127.0.0.2"}}).addresses == texts{"127.0.0.2"});
  CHECK(resolve_with({EAI_AGAIN}).addresses == texts{"127.0.0.2"});
  CHECK(resolve_with({EAI_AGAIN}).addresses == texts{"127.0.0.2"});
  CHECK(resolver.resolve("mq2").failure == EAI_AGAIN);
  for (const int failure : {EAI_NONAME, EAI_FAIL, EAI_SYSTEM, EAI_NONAME, 0}) {
    const auto kept = resolve_with({failure});
    CHECK(kept.failure == 0);
    CHECK(kept.addresses == texts{"127.0.0.2"});
  }
  CHECK(resolve_with({0, {"127.0.0.3"}}).addresses == texts{"127.0.0.3"});
}

TEST_CASE("host_resolver: nobody waits for a slow lookup, and its late result counts") {
  struct slow_dns {
    std::atomic<int> lookups{0};
    std::latch responds{1};
  };
  const auto dns = std::make_shared<slow_dns>();
  const auto look_up = [dns](const std::string&) -> resolved_host {
    const int number = ++dns->lookups;
    if (number > 2) return {EAI_AGAIN};
    if (number == 2) dns->responds.wait();
    return {0, {"127.0.0." + std::to_string(number)}};
  };
  host_resolver resolver{look_up, 1ms};
  for (int i = 0; i < 10; ++i)
    CHECK(resolver.resolve("mq1").addresses == texts{"127.0.0.1"});
  CHECK(dns->lookups.load() <= 2);
  dns->responds.count_down();
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (resolver.resolve("mq1").addresses == texts{"127.0.0.1"}
         && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  CHECK(resolver.resolve("mq1").addresses == texts{"127.0.0.2"});
}

} // namespace cafmq::test::host_resolver_test
