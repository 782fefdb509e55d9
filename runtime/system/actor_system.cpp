#include "runtime/system/actor_system.hpp"

#include <bitset>
#include <caf/atom.hpp>
#include <caf/io/middleman.hpp>
#include <caf/logger.hpp>
#include <caf/node_id.hpp>
#include <caf/thread_hook.hpp>
#include <cassert>
#include <mutex>
#include <optional>
#include <random>
#include <stdexcept>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

#include "actors/support/log_redirection.hpp"
#include "actors/support/thread_name.hpp"
#include "messages/register_messages.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/resource_limits.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

/// The last bytes of the node ids of this process's living actor systems. Two systems with one id
/// would each talk to itself instead of to the other.
class node_id_bytes {
public:
  static node_id_bytes& instance() {
    static node_id_bytes bytes;
    return bytes;
  }

  /// An actor system whose node id none of the living ones has.
  std::unique_ptr<caf::actor_system> make(caf::actor_system_config& config) {
    std::lock_guard lock{mutex_};
    for (;;) {
      if (living_.all())
        throw std::runtime_error("one process can have " + std::to_string(living_.size())
                                 + " nodes and clients; close some");
      while (living_.test(static_cast<std::uint8_t>(advance(config) + 1)))
        ;
      auto system = std::make_unique<caf::actor_system>(config);
      const auto taken = last_byte(system->node());
      if (living_.test(taken)) continue; // the application made a system of its own in between
      living_.set(taken);
      return system;
    }
  }

  void release(const caf::node_id& id) {
    std::lock_guard lock{mutex_};
    living_.reset(last_byte(id));
  }

private:
  /// Two processes with equal process id and network cards (containers, a quick restart) would have
  /// the same node ids, so each starts its count by chance; no further than half way round, to stay
  /// clear of what the application has made. A process id comes again so soon only in new
  /// containers, where it is small; others are spared the steps, 30 us each.
  node_id_bytes() {
    constexpr int container_process_id_max = 1'000;
    if (::getpid() > container_process_id_max) return;
    const caf::actor_system_config config;
    for (auto skipped = std::random_device{}() % (living_.size() / 2); skipped > 0; --skipped)
      advance(config);
  }

  static std::uint8_t last_byte(const caf::node_id& id) {
    return static_cast<const caf::node_id::default_data&>(*id).host_id().back();
  }

  /// CAF counts the last byte up with each id that it makes; returns the one just made.
  static std::uint8_t advance(const caf::actor_system_config& config) {
    return last_byte(caf::node_id::default_data::local(config));
  }

  std::mutex mutex_;
  std::bitset<256> living_;
};

/// Lets every thread of an actor system log to `target`.
class log_hook : public caf::thread_hook {
public:
  explicit log_hook(std::shared_ptr<const log::sink> target) : target_(std::move(target)) {}

  void init(caf::actor_system&) override {}
  void thread_started() override { of_thread().emplace(target_); }
  void thread_terminates() override { of_thread().reset(); }

private:
  static std::optional<log::redirection>& of_thread() {
    thread_local std::optional<log::redirection> active;
    return active;
  }

  std::shared_ptr<const log::sink> target_;
};

/// A new thread would inherit the name of its creator. Loops and detached actors rename theirs.
class naming_hook : public caf::thread_hook {
public:
  void init(caf::actor_system&) override {}
  void thread_started() override { name_this_thread("caf.worker"); }
  void thread_terminates() override {}
};

/// A restarted process must not reuse the actor ids of its former life, or it receives messages
/// that were meant for that. Costs 3 ns an id.
void skip_actor_ids(caf::actor_system& system, std::uint32_t count) {
  for (std::uint32_t i = 0; i < count; ++i)
    system.next_actor_id();
}

} // namespace

/// Owns the homes of actors, because it outlives the system.
struct hosting_config : caf::actor_system_config {
  mutable std::mutex mutex;
  mutable std::vector<std::shared_ptr<caf::execution_unit>> other_homes;
};

owned_actor_system::owned_actor_system(std::unique_ptr<caf::actor_system_config> config)
    : config_(std::move(config)), system_(node_id_bytes::instance().make(*config_)) {}

owned_actor_system::~owned_actor_system() {
  if (!system_) return;
  const auto id = system_->node();
  system_.reset();
  node_id_bytes::instance().release(id);
}

visit::~visit() { caf::logger::set_current_actor_system(nullptr); }

void run_as_system_thread(caf::actor_system& system, const std::function<void()>& body) {
  const visit here;
  caf::logger::set_current_actor_system(&system);
  system.thread_started();
  body();
  system.thread_terminates();
}

owned_actor_system make_actor_system(const actor_system_options& options) {
  auto config = std::make_unique<hosting_config>();
  register_messages(*config);
  if (options.io_threads)
    load_event_loops(*config, io_threads_for(*options.io_threads, usable_cores()),
                     busy_poll{std::chrono::microseconds{options.busy_poll_micros},
                               own_cgroup_limits().millicores});
  else
    config->load<caf::io::middleman>();
  const auto threads = options.scheduler_threads == 0 ? usable_cores() : options.scheduler_threads;
  config->set("scheduler.policy", caf::atom("sharing"));
  config->set("scheduler.max-threads", static_cast<std::size_t>(threads));
  config->set("scheduler.max-throughput", std::size_t{messages_per_turn_max});
  // In the thread of the sockets, where most receivers run: a hop less a message.
  config->set("middleman.workers", std::size_t{0});
  config->set("middleman.app-identifiers", std::vector<std::string>{"cafmq"});
  config->set("middleman.enable-automatic-connections", false);
  if (options.connection_timeout.count() > 0) {
    config->set("middleman.heartbeat-interval", caf::timespan{options.connection_timeout / 3});
    config->set("middleman.connection-timeout", caf::timespan{options.connection_timeout});
  }
  config->add_thread_hook<naming_hook>();
  if (options.log) config->add_thread_hook<log_hook>(options.log);
  owned_actor_system system{std::move(config)};
  constexpr std::uint32_t skipped_ids_max = 1u << 18;
  skip_actor_ids(*system, std::random_device{}() % skipped_ids_max);
  return system;
}

void keep_until_end(caf::actor_system& system, std::shared_ptr<caf::execution_unit> home) {
  const auto* known = dynamic_cast<const hosting_config*>(&system.config());
  assert(known != nullptr); // nodes make their systems themselves
  std::lock_guard lock{known->mutex};
  known->other_homes.push_back(std::move(home));
}

wall_clock system_wall_clock() {
  return [] {
    return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
  };
}

random_source system_random() {
  std::random_device chance;
  std::seed_seq seed{chance(), chance(), chance(), chance()};
  return [engine = std::mt19937_64{seed}]() mutable { return engine(); };
}

} // namespace cafmq
