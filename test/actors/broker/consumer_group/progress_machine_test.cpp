#include <array>
#include <random>

#include "actors/broker/consumer_group/progress_fixture.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "messages/send_receipt.hpp"

using namespace std::chrono_literals;

namespace cafmq::progress_machine_test {
namespace {

/// Each reset goes to a lower range of offsets, so an offset tells which reset it stems from.
constexpr std::int64_t range_size = 1'000;

struct model_client {
  group_member who;
  bool chooses = false;
  bool is_connected = false;
  std::map<local_queue, std::int64_t> positions{};
  std::vector<queue_position> revoked{};         ///< to be released
  std::vector<queue_position> delayed_commits{}; ///< under way since before a reset
  std::map<local_queue, progress_machine::time_point> lock_ends{};
};

struct coverage {
  int locks = 0, commits = 0, stale_commits = 0, resets = 0, failovers = 0;
};

/// Orderly consumers of both kinds, an operator, and a log that loses what it has not confirmed.
struct model : test::progress_fixture {
  std::mt19937 random;
  coverage& seen;
  std::array<model_client, 3> clients{{{{{"a"}}}, {{{"b"}}}, {{{"c"}}}}};
  saved_group confirmed;
  std::uint64_t last_process = 0;
  std::int64_t last_target = 900 * range_size;
  std::set<reset_table::ticket> open_resets;
  std::map<local_queue, std::int64_t> targets;
  std::map<local_queue, std::int64_t> limits; ///< an offset from here on has undone a reset
  std::map<local_queue, std::int64_t> confirmed_limits;

  model(std::uint32_t seed, coverage& counts) : random(seed), seen(counts) {
    for (auto& one : clients)
      one.chooses = random() % 2 == 0;
    for (const auto& queue : {first, second}) {
      commit({}, queue, last_target);
      limits[queue] = last_target + range_size;
    }
    confirm_log();
  }

  void confirm_log() {
    confirm();
    confirmed = saved;
    confirmed_limits = limits;
  }

  void take(model_client& client, const queue_assignment& assignment) {
    auto before = std::exchange(client.positions, {});
    for (const auto& one : assignment.queues) {
      const auto kept = before.extract(one.queue);
      client.positions[one.queue] = kept ? kept.mapped() : one.committed.value;
      std::erase_if(client.revoked, [&](const auto& old) { return old.queue == one.queue; });
    }
    for (const auto& [queue, offset] : before)
      client.revoked.push_back({queue, {offset}});
  }

  void take(model_client& client, const group_moved& moved) {
    for (const auto& one : moved.positions)
      if (const auto old = client.positions.extract(one.queue); old && client.is_connected)
        client.delayed_commits.push_back({one.queue, {old.mapped()}});
  }

  void apply_effects() {
    const auto effects = machine.take_effects();
    for (const auto& notice : effects.notices)
      for (auto& client : clients)
        if (client.who == notice.to)
          std::visit([&](const auto& content) { take(client, content); }, notice.content);
    for (const auto& change : effects.offset_changes) {
      if (change.why != progress_effects::cause::reset) continue;
      REQUIRE(offset_in(change.queue) == targets.at(change.queue));
      limits[change.queue] = change.to.value + range_size;
      ++seen.resets;
    }
    for (const auto ticket : effects.finished_resets)
      REQUIRE(open_resets.erase(ticket) == 1);
    if (!effects.finished_resets.empty()) confirm_log();
  }

  /// A remoting consumer may commit before its heartbeat.
  void connect(model_client& client) {
    client.who.process = ++last_process;
    client.delayed_commits.clear();
    client.revoked.clear();
    for (const auto& [queue, offset] : client.positions)
      if (client.chooses && random() % 2 == 0)
        static_cast<void>(machine.commit({}, {{"g"}, {}, {{queue, {offset}}}, true}, last_process));
    join(client.who, client.chooses);
    apply_effects();
    client.revoked.clear(); // a queue that it has lost while away is dropped without a commit
    client.is_connected = true;
  }

  void consume(model_client& client, const local_queue& queue) {
    if (client.chooses) {
      if (!claim(client.who, queue)) return;
      client.positions.try_emplace(queue, offset_in(queue));
    }
    if (!client.positions.contains(queue)) return;
    const auto owner = machine.owners().owner_of(queue);
    const auto before = offset_in(queue);
    commit(client.who, queue, ++client.positions[queue]);
    if (owner.client.value.empty()) return;
    REQUIRE(offset_in(queue) == (owner == client.who ? client.positions[queue] : before));
    ++seen.commits;
  }

  void lock(model_client& client) {
    const std::vector queues{first, second};
    if (machine.lock(client.who, queues, now)) save();
    const auto held = machine.report_locks(client.who, queues);
    for (const auto& queue : held.queues) {
      for (auto& other : clients)
        REQUIRE((&other == &client || other.lock_ends[queue] <= now));
      client.lock_ends[queue] = now + 30s;
      ++seen.locks;
    }
  }

  void release(model_client& client, const local_queue& queue) {
    if (client.chooses) {
      client.lock_ends.erase(queue);
      return machine.unlock(client.who, {queue});
    }
    for (const auto& one : client.revoked)
      client.lock_ends.erase(one.queue);
    machine.release(client.who, std::exchange(client.revoked, {}));
  }

  void change_master() {
    if (random() % 2 == 0) saved = confirmed;
    confirmed = saved;
    limits = confirmed_limits;
    fail_over();
    open_resets.clear();
    for (auto& client : clients)
      client.is_connected = false;
    ++seen.failovers;
  }

  void client_step(model_client& client, const local_queue& queue) {
    if (!client.is_connected) return connect(client);
    for (const auto& one : std::exchange(client.delayed_commits, {})) {
      commit(client.who, one.queue, one.offset.value);
      ++seen.stale_commits;
    }
    machine.hear(client.who, now);
    const auto choice = random() % 10;
    if (choice < 4) return consume(client, queue);
    if (choice < 7) return lock(client);
    if (choice < 9) return release(client, queue);
    machine.end_process(client.who.process, progress_machine::process_end::cut_off, now);
    client.is_connected = false;
  }

  void pass_time(std::chrono::seconds time) {
    now += time;
    machine.expire_owners(now);
  }

  void step() {
    const auto& queue = random() % 2 == 0 ? first : second;
    const auto choice = random() % 30;
    if (choice < 19) return client_step(clients.at(random() % clients.size()), queue);
    if (choice < 22) return rebalance();
    if (choice < 25) return pass_time(std::chrono::seconds(random() % 25));
    if (choice < 27) return confirm_log();
    if (choice < 28) return save();
    if (choice < 29) return change_master();
    targets[queue] = last_target -= range_size;
    open_resets.insert(machine.reset({{queue, {last_target}}}).value_or(0));
  }
};

TEST_CASE("O3 progress_machine: random events share no lock and undo no reset") {
  coverage seen;
  for (std::uint32_t seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    model group{seed, seen};
    for (int step = 0; step < 300; ++step) {
      CAPTURE(step);
      group.step();
      group.apply_effects();
      REQUIRE(group.machine.owners().check_invariants().empty());
      for (const auto& limit : group.limits)
        REQUIRE(group.offset_in(limit.first) < limit.second);
    }
    group.rebalance();
    group.pass_time(61s);
    group.apply_effects();
    REQUIRE(group.open_resets.empty());
  }
  for (const int count :
       {seen.locks, seen.commits, seen.stale_commits, seen.resets, seen.failovers})
    CHECK(count > 500);
}

} // namespace
} // namespace cafmq::progress_machine_test
