#include <algorithm>
#include <cstdlib>
#include <doctest/doctest.h>
#include <map>
#include <string>
#include <vector>

#include "support/virtual_cluster.hpp"

using namespace std::chrono_literals;

namespace cafmq::young_groups_test {
namespace {

using test::virtual_cluster;

/// The first moments of a topic and of its first group: messages arrive while members join, leave,
/// die, fall silent and lose their locks.
class young_group {
public:
  explicit young_group(std::uint64_t seed) : cluster_(seed), chance_(cluster_.system.random()) {
    cluster_.start_broker();
    config_.consumer_group = "billing";
    config_.from = consume_from::first_offset;
    config_.orderly = one_of(4) > 0;
  }

  void live(int steps) {
    for (int step = 0; step < steps; ++step) {
      switch (one_of(8)) {
        case 0: join(); break;
        case 1: close(); break;
        case 2: kill(); break;
        case 3: disturb(); break;
        default: send(); break;
      }
      if (one_of(3) > 0)
        cluster_.system.advance(std::chrono::milliseconds{one_of(10) * one_of(700)});
    }
    if (members_.empty()) join();
    for (const auto& [name, member] : members_) {
      cluster_.silence(name, false);
      cluster_.lose_locks(name, false);
    }
    cluster_.system.advance(300s);
  }

  /// What nobody got, and how far the group believes to be.
  std::string missed() {
    const auto heard = cluster_.bodies();
    std::string result;
    for (const auto& body : sent_)
      if (!heard.contains(body)) result += " " + body;
    if (result.empty()) return result;
    for (const auto& [queue, offset] : cluster_.committed("billing"))
      result += "; queue " + std::to_string(queue) + " committed " + std::to_string(offset);
    return result;
  }

private:
  std::uint64_t one_of(std::uint64_t count) { return chance_() % count; }

  void send() {
    for (auto count = one_of(4); count > 0; --count) {
      const auto queue = static_cast<std::int32_t>(one_of(4));
      const auto number = "#" + std::to_string(sent_.size()) + " of queue " + std::to_string(queue);
      cluster_.send("orders", queue, number);
      sent_.push_back(number);
    }
  }
  void join() {
    if (members_.size() >= 3) return;
    const auto name = "m" + std::to_string(++joined_);
    members_.emplace(name, cluster_.consume(name, config_, {{{"orders"}, "*", 0}}));
  }
  std::map<std::string, consumer_handle>::iterator any() {
    return std::next(members_.begin(), static_cast<std::ptrdiff_t>(one_of(members_.size())));
  }
  void close() {
    if (members_.empty()) return;
    auto one = any();
    cluster_.silence(one->first, false); // or nobody would answer its farewell
    cluster_.close(one->second);
    members_.erase(one);
  }
  void kill() {
    if (members_.empty()) return;
    auto one = any();
    cluster_.kill_process(one->first);
    members_.erase(one);
  }
  void disturb() {
    if (members_.empty()) return;
    const auto& name = any()->first;
    if (one_of(2) == 0)
      cluster_.silence(name, one_of(2) == 0);
    else
      cluster_.lose_locks(name, one_of(2) == 0);
  }

  virtual_cluster cluster_;
  random_source chance_;
  consumer_config config_;
  std::map<std::string, consumer_handle> members_;
  std::vector<std::string> sent_;
  int joined_ = 0;
};

TEST_CASE(
  "C1 simulation: the first messages of a topic reach its first group, whatever befalls it") {
  const auto* more = std::getenv("CAFMQ_SEEDS"); // to search for longer
  const auto seeds = more != nullptr ? std::strtoull(more, nullptr, 10) : 40;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    young_group group{seed};
    group.live(30);
    CHECK(group.missed() == "");
  }
}

} // namespace
} // namespace cafmq::young_groups_test
