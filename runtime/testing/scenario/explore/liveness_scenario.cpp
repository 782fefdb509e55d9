#include "runtime/testing/scenario/explore/liveness_scenario.hpp"

#include <algorithm>
#include <utility>

#include "runtime/testing/scenario/explore/strict_scenario.hpp"
#include "runtime/testing/scenario/liveness_scope.hpp"
#include "runtime/testing/simulation/server_health.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using node_names = std::vector<std::string>;

/// What docs/guarantees.md promises, beyond the check interval of a load balancer.
constexpr auto promised_pause = 5s;

constexpr std::chrono::seconds boot_time{2};

class liveness_generator {
public:
  explicit liveness_generator(std::uint64_t seed) : random_(seed * 47) {
    story_.says = "Generated from seed " + std::to_string(seed) + " of the family liveness.";
    story_.has_route_push = seed % 2 == 1; // then our remoting clients need no proxy
  }

  story generate() {
    add_cluster();
    add_producers();
    add_group("billing");
    if (random_.chance(50)) add_group("shipping");
    story_.proxies =
      has_sdk_clients(story_) || (has_remoting_clients(story_) && !story_.has_route_push);
    story_.has_health_checks = story_.proxies;
    story_.pause_max =
      promised_pause + (story_.proxies ? simulation::server_health::check_interval : 0s);
    add_faults();
    // The longer runs outlast an invisible time, and show a cluster that recovers and fails again.
    story_.lasts = now_ + *story_.pause_max + random_.one_of({2s, 2s, 2s, 8s, 8s, 33s});
    return std::move(story_);
  }

  /// Switchovers and rollouts, with clients that follow the client table.
  story generate_planned() {
    story_.says.replace(story_.says.find("liveness"), std::string::npos, "planned.");
    add_cluster();
    add_producers();
    add_group("billing");
    add_group("shipping");
    const bool has_grpc = std::ranges::any_of(story_.clients, uses_grpc);
    story_.proxies = has_grpc || random_.chance(65);
    story_.has_health_checks = story_.proxies;
    story_.has_route_push = false;
    for (auto& client : story_.clients)
      choose_row(client);
    story_.pause_max = promised_pause;
    now_ = milliseconds{random_.between(2'000, 6'000)};
    for (auto left = random_.one_of({1, 1, 2, 3}); left > 0; --left)
      add_planned_work();
    story_.lasts = now_ + promised_pause + 2s;
    return std::move(story_);
  }

private:
  enum class protocol : std::uint8_t { native, remoting, grpc };

  // -- the cluster and its clients ----------------------------------------------------------------
  void add_cluster() {
    story_.name_servers = {"name-server-1", "name-server-2", "name-server-3"};
    story_.brokers = {{"broker-a", {"mappedFileSizeCommitLog=65536"}}};
    if (!random_.chance(65))
      story_.brokers.back().settings.emplace_back("flushDiskType=ASYNC_FLUSH");
    add_strict_replicas(story_, random_);
    story_.controllers = liveness_machines;
    story_.topics.push_back({"orders", random_.one_of({1, 2, 4})});
    if (random_.chance(25)) story_.topics.back().type = "FIFO";
    usual_ = any_protocol();
  }

  bool is_fifo() const { return !story_.topics.front().type.empty(); }
  protocol any_protocol() {
    return random_.one_of({protocol::native, protocol::remoting, protocol::grpc});
  }
  protocol next_protocol() { return random_.chance(70) ? usual_ : any_protocol(); }

  void add_client(const std::string& name, std::variant<sender_role, member_role> does,
                  protocol how) {
    const auto* member = std::get_if<member_role>(&does);
    const bool pops = member != nullptr && member->pops > 0s;
    client_role client{name, {}, std::move(does)};
    if (how == protocol::grpc) client.sdk = "grpc";
    if (how == protocol::remoting && pops) client.sdk = "remoting";
    if (how == protocol::remoting && !pops) client.settings = {"protocol=ROCKETMQ"};
    story_.clients.push_back(std::move(client));
  }

  void add_producers() {
    for (const auto* name : {"shop", "till"}) {
      const auto how = next_protocol();
      sender_role does{.topic = "orders", .every = random_.one_of({130ms, 290ms})};
      does.in_order = is_fifo() || (how != protocol::grpc && random_.chance(30));
      // A message in a lost response blocks its message group, so there must be others.
      if (is_fifo()) does.message_groups = 50;
      if (!does.in_order && how != protocol::grpc && random_.chance(15)) does.delay = 500ms;
      add_client(name, does, how);
      if (random_.chance(60)) return;
    }
  }

  void add_group(const std::string& group) {
    const auto how = next_protocol();
    member_role does{.group = group, .topic = "orders"};
    if (random_.chance(35)) does.pops = random_.one_of({2s, 5s});
    const bool owns_queues = how != protocol::grpc && does.pops == 0s;
    does.in_order = owns_queues ? is_fifo() || random_.chance(35) : is_fifo() && random_.chance(35);
    does.broadcasting = owns_queues && !does.in_order && random_.chance(15);
    does.takes = random_.one_of({0ms, 0ms, 10ms});
    for (auto number = random_.between(1, 2); number > 0; --number)
      add_client(group + "-" + std::to_string(number), does, how);
  }

  void choose_row(client_role& client) {
    const auto* member = std::get_if<member_role>(&client.does);
    if (uses_grpc(client)) {
      client.imitates = random_.one_of({"java-5.0.7", "java-5.2.2", "go", "python", "node"});
    } else if (client.sdk == "remoting") {
      client.imitates = random_.one_of({"java-5.0.0", "java-5.5"});
    } else if (uses_remoting(client) && member != nullptr) {
      client.imitates = random_.one_of({"java-4.9.7", "java-5.0.0", "java-5.5", "go"});
    } else if (uses_remoting(client) && !story_.proxies) {
      client.settings.clear(); // a former master forwards nothing for our own producer
    }
  }

  // -- planned work -------------------------------------------------------------------------------
  void add_planned(deed what, node_names who, milliseconds then) {
    story_.steps.push_back({.at = now_, .what = what, .who = std::move(who)});
    now_ += then + milliseconds{random_.between(0, 2'000)};
  }

  /// A switchover, the restart of a name server, or a rollout on the master's machine, which is
  /// `machine_`. The times are those that the procedures usually take.
  void add_planned_work() {
    constexpr milliseconds restart_time = 6s, route_poll_time = 35s;
    const milliseconds switchover_time = story_.proxies ? 1s : route_poll_time;
    const auto kind = random_.between(0, 3);
    if (kind == 0) {
      machine_ = (machine_ + random_.one_of<std::size_t>({1, 2})) % liveness_machines;
      return add_planned(deed::promote, {replica(machine_)}, switchover_time);
    }
    if (kind == 1)
      return add_planned(deed::restart, {random_.one_of(story_.name_servers)}, restart_time);
    add_planned(deed::restart, {story_.name_servers[machine_], replica(machine_)},
                2 * restart_time + switchover_time);
    // The slave that has started last takes over.
    std::erase(start_order_, machine_);
    start_order_.push_back(std::exchange(machine_, start_order_.back()));
  }

  // -- faults -------------------------------------------------------------------------------------
  void add_faults() {
    now_ = milliseconds{random_.between(1'200, 3'000)};
    // The first machine has the first master.
    machine_ = random_.one_of<std::size_t>({0, 0, 0, 1, 2});
    for (auto left = random_.one_of({0, 0, 1, 1, 2}); left > 0; --left) {
      add_fault();
      const auto longest = random_.one_of({300, 3'000, 8'000});
      now_ += milliseconds{random_.between(longest / 2, longest)};
      // It has no vote after that, so an election needs both others.
      if (std::exchange(is_powered_off_, false)) now_ += boot_time;
      repair();
      now_ += milliseconds{random_.between(0, random_.one_of({40, 500, 3'000}))};
      machine_ = (machine_ + random_.one_of<std::size_t>({1, 2})) % liveness_machines;
    }
    add_fault();
  }

  /// A machine that is degraded often dies later.
  void add_fault() {
    const auto kind = random_.between(0, 12);
    if (kind == 12) return fail_with_lagging_peer();
    if (kind < 2) return interrupt(random_.one_of({deed::kill, deed::power_cut, deed::freeze}));
    if (kind == 2) return set_clock();
    if (kind == 3) isolate();
    if (kind >= 4 && kind < 9) partition();
    if (kind >= 9) disturb_disk();
    if (!random_.chance(20)) return;
    now_ += milliseconds{random_.between(1, 5'000)};
    interrupt(deed::kill);
  }

  /// If it is the master, the slaves' logs differ at the election, and both are still in sync.
  void fail_with_lagging_peer() {
    const auto peer = (machine_ + random_.one_of<std::size_t>({1, 2})) % liveness_machines;
    cut({replica(machine_)}, {replica(peer)});
    now_ += milliseconds{random_.between(300, 1'500)};
    interrupt(random_.one_of({deed::kill, deed::power_cut, deed::freeze}));
  }

  void add(step fault, deed repair) {
    fault.at = now_;
    story_.steps.push_back(fault);
    fault.by = repair == deed::move_clock ? -fault.by : 0ms;
    fault.what = repair;
    repairs_.push_back(std::move(fault));
  }

  void repair() {
    for (; !repairs_.empty(); repairs_.pop_back()) {
      story_.steps.push_back(repairs_.back());
      story_.steps.back().at = now_;
    }
  }

  std::string replica(std::size_t machine) const { return processes_on(story_, machine).front(); }
  std::string controller(std::size_t machine) const { return processes_on(story_, machine).back(); }

  void interrupt(deed how) {
    auto victims = processes_on(story_, machine_);
    if (how == deed::power_cut) {
      is_powered_off_ = true;
      add({.what = deed::kill, .who = {story_.name_servers[machine_]}}, deed::start);
      add({.what = how, .who = {replica(machine_), controller(machine_)}}, deed::start);
      if (random_.chance(30))
        story_.steps.push_back({.at = now_, .what = deed::wipe_disk, .who = {replica(machine_)}});
      return;
    }
    if (random_.chance(40)) victims = {random_.one_of(victims)};
    add({.what = how, .who = victims}, how == deed::freeze ? deed::thaw : deed::start);
  }

  /// While its processes run, or before they start.
  void set_clock() {
    const auto all = processes_on(story_, machine_);
    const milliseconds error = random_.one_of<milliseconds>({2min, 2h, 40 * 24h});
    const bool restarts = random_.chance(50);
    if (restarts) story_.steps.push_back({.at = now_, .what = deed::kill, .who = all});
    add({.what = deed::move_clock, .who = all, .by = random_.chance(50) ? error : -error},
        deed::move_clock);
    if (restarts) story_.steps.push_back({.at = now_, .what = deed::start, .who = all});
    if (!random_.chance(50)) return;
    now_ += milliseconds{random_.between(100, 2'000)};
    story_.steps.push_back({.at = now_, .what = deed::promote, .who = {replica(machine_)}});
  }

  void disturb_disk() {
    node_names disks{replica(machine_)};
    if (random_.chance(50)) disks.push_back(controller(machine_));
    if (random_.chance(35)) {
      // A controller exits when its disk fails.
      return add({.what = deed::fill_disk, .who = {disks.front()}}, deed::free_disk);
    }
    const auto by = random_.one_of<milliseconds>({20ms, 200ms, 1'500ms, 1h, 1h});
    add({.what = deed::stall_disk, .who = disks, .by = by}, deed::stall_disk);
  }

  node_names other_servers() const {
    node_names all;
    for (std::size_t machine = 0; machine < liveness_machines; ++machine)
      if (machine != machine_) std::ranges::copy(processes_on(story_, machine), back_inserter(all));
    return all;
  }

  node_names clients() const {
    node_names all;
    for (const auto& client : story_.clients)
      all.push_back(client.name);
    return all;
  }

  enum class direction : std::uint8_t { both, outgoing, incoming };

  void cut(const node_names& own, const node_names& others, direction way = direction::both) {
    for (const auto& here : own)
      for (const auto& there : others)
        add({.what = deed::cut,
             .who = way == direction::incoming ? node_names{there, here} : node_names{here, there},
             .one_way = way != direction::both},
            deed::heal);
  }

  /// Clients may still reach it.
  void isolate() {
    cut(processes_on(story_, machine_), other_servers());
    if (random_.chance(50)) cut(processes_on(story_, machine_), clients());
  }

  /// Between one role or all of the machine, and one role or all of one other machine or both.
  void partition() {
    const auto way =
      random_.one_of({direction::both, direction::both, direction::outgoing, direction::incoming});
    if (random_.chance(10)) return cut({story_.name_servers[machine_]}, clients(), way);
    auto own = processes_on(story_, machine_);
    if (random_.chance(75)) own = {random_.chance(40) ? own.front() : random_.one_of(own)};
    const auto role = static_cast<std::size_t>(random_.one_of({0, 0, 1, 2, 3}));
    const auto spared = random_.one_of<std::size_t>({0, 0, 0, 1, 2});
    for (std::size_t distance = 1; distance < liveness_machines; ++distance) {
      const auto others = processes_on(story_, (machine_ + distance) % liveness_machines);
      if (distance != spared)
        cut(own, role < others.size() ? node_names{others[role]} : others, way);
    }
  }

  dice random_;
  bool is_powered_off_ = false;
  story story_;
  protocol usual_ = protocol::native;
  milliseconds now_{0};
  std::size_t machine_ = 0; ///< the faulty one
  std::vector<std::size_t> start_order_{0, 1, 2};
  std::vector<step> repairs_;
};

} // namespace

story invent_liveness(std::uint64_t seed) { return liveness_generator{seed}.generate(); }
story invent_planned(std::uint64_t seed) { return liveness_generator{seed}.generate_planned(); }

} // namespace cafmq::scenario
