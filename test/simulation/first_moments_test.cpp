#include <cstdint>
#include <cstdlib>
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "support/consuming_stage.hpp"
#include "support/store_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::test::first_moments_test {
namespace {

/// A topic and its first group begin at one time. Messages arrive in bursts, members join, leave,
/// die, fall silent and lose their locks, and the broker restarts, in an order that the seed draws:
/// nobody waits for anybody.
class first_moments {
public:
  explicit first_moments(std::uint64_t seed) : cluster_(seed), chance_(cluster_.system.random()) {
    cluster_.start_broker();
    config_ = in_order();
    config_.orderly = one_of(4) > 0;
    if (one_of(2) == 0) script_->takes = std::chrono::milliseconds{one_of(3'000)};
    if (one_of(2) == 0) join(); // before there is a topic
    cluster_.create_topic("orders");
    for (int step = 0; step < 40; ++step)
      live();
    heal();
  }

  /// Offsets that no listener got, by queue.
  std::map<std::int32_t, std::set<std::int64_t>> missed() {
    std::map<std::int32_t, std::set<std::int64_t>> result;
    for (const auto& queue : cluster_.describe("billing").queues)
      for (std::int64_t offset = 0; offset < queue.max.value; ++offset)
        result[queue.queue.id.value].insert(offset);
    for (const auto& one : cluster_.log)
      result[one.queue.id.value].erase(one.offset);
    std::erase_if(result, [](const auto& queue) { return queue.second.empty(); });
    return result;
  }
  std::size_t heard_messages() const { return cluster_.log.size(); }

private:
  std::uint64_t one_of(std::uint64_t count) { return chance_() % count; }

  void live() {
    switch (one_of(16)) {
      case 0:
      case 1: join(); break;
      case 2: leave(); break;
      case 3: die(); break;
      case 4: disturb(); break;
      case 5: restart_broker(); break;
      default: burst(); break;
    }
    if (one_of(2) == 0) cluster_.system.advance(std::chrono::milliseconds{one_of(40)});
    if (one_of(8) == 0) cluster_.system.advance(std::chrono::milliseconds{one_of(9'000)});
  }
  void burst() {
    for (auto count = 1 + one_of(4); count > 0; --count)
      caf::anon_send(cluster_.broker(),
                     send_oneway{batch_of("orders", static_cast<int>(one_of(4)), {"body"})});
  }
  void join() {
    if (members_.size() >= 3) return;
    const auto name = "m" + std::to_string(++joined_);
    members_.emplace(name, cluster_.consume(name, config_, orders(), script_));
  }
  std::map<std::string, consumer_handle>::iterator any() {
    return std::next(members_.begin(), static_cast<std::ptrdiff_t>(one_of(members_.size())));
  }
  void leave() {
    if (members_.empty()) return;
    const auto one = any();
    caf::anon_send(one->second, close_consumer{}); // takes its time, while others go on
    members_.erase(one);
  }
  void die() {
    if (members_.empty()) return;
    const auto one = any();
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
  void restart_broker() {
    if (one_of(2) == 0)
      cluster_.stop_broker();
    else
      cluster_.kill_broker("broker-a");
    cluster_.start_broker();
  }
  void heal() {
    if (members_.empty()) join();
    for (const auto& [name, member] : members_) {
      cluster_.silence(name, false);
      cluster_.lose_locks(name, false);
    }
    cluster_.system.advance(600s);
  }

  virtual_cluster cluster_;
  random_source chance_;
  consumer_config config_;
  std::shared_ptr<listener_script> script_ = std::make_shared<listener_script>();
  std::map<std::string, consumer_handle> members_;
  int joined_ = 0;
};

} // namespace

TEST_CASE("a group that begins with its topic gets every message, whatever befalls it") {
  const auto* more = std::getenv("CAFMQ_SEEDS"); // to search for longer
  const auto seeds = more != nullptr ? std::strtoull(more, nullptr, 10) : 30;
  std::size_t heard_messages = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    first_moments group{seed};
    heard_messages += group.heard_messages();
    for (const auto& [queue, offsets] : group.missed())
      FAIL_CHECK("seed ", seed, ": ", offsets.size(), " messages of queue ", queue,
                 " were never delivered, the first at offset ", *offsets.begin());
  }
  CHECK(heard_messages > 10 * seeds);
}

} // namespace cafmq::test::first_moments_test
