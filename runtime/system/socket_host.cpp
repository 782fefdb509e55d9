#include "runtime/system/socket_host.hpp"

#include <algorithm>
#include <caf/io/middleman.hpp>
#include <deque>
#include <mutex>
#include <string>
#include <thread>

#include "runtime/system/actor_system.hpp"
#include "runtime/system/basp_link.hpp"
#include "runtime/system/event_loop.hpp"
#include "runtime/system/loop_clock.hpp"
#include "runtime/system/stall_watch.hpp"

namespace cafmq {

namespace {

/// A master's usual busy links, to three proxies and two replicas, should not share a loop.
std::uint32_t link_loops_for(std::uint32_t io_threads) {
  constexpr std::uint32_t usual = 8;
  return io_threads <= 1 ? 0 : std::clamp(usual, io_threads / 2, io_threads);
}

/// CAF's middleman on our loops. It runs the main loop itself.
class socket_host : public caf::io::middleman {
public:
  socket_host(caf::actor_system& actors, std::uint32_t io_threads, busy_poll polling)
      : middleman(actors) {
    loops_.emplace_back(actors, watch_, "caf.multiplexer", polling);
    for (std::uint32_t i = 1; io_threads > 1 && i <= io_threads; ++i)
      for_clients.push_back(&loops_.emplace_back(actors, watch_, "cafmq.io." + std::to_string(i)));
    for (std::uint32_t i = 1; i <= link_loops_for(io_threads); ++i)
      for_links.push_back(&loops_.emplace_back(actors, watch_, "cafmq.link." + std::to_string(i)));
    for (std::size_t i = 0; i + 1 < for_links.size(); ++i)
      link_counts_.emplace_back(for_links[i], [](const auto*) {});
    if (for_links.empty()) link_counts_.emplace_back(&loops_.front(), [](const auto*) {});
  }

  /// An actor that is released may still send to another loop.
  ~socket_host() override {
    while (std::ranges::any_of(loops_, &event_loop::discard_jobs))
      ;
  }

  caf::io::network::multiplexer& backend() override { return loops_.front(); }

  void start() override {
    loops_.front().drive(dynamic_cast<loop_clock&>(system().clock()));
    watch_.start([this] { return std::ranges::count_if(loops_, &event_loop::relieve_stall) > 0; });
    for (std::size_t i = 1; i < loops_.size(); ++i) {
      auto* loop = &loops_[i];
      supervisors_.push_back(loop->make_supervisor());
      threads_.emplace_back(
        [loop] { run_as_system_thread(loop->system(), [loop] { loop->run(); }); });
    }
    spawn_bypassed_basp_broker(*this);
    middleman::start();
  }

  void stop() override {
    middleman::stop(); // it closes the native links, whose sockets are on the other loops
    supervisors_.clear();
    for (auto& thread : threads_)
      thread.join();
    watch_.stop();
  }

  std::shared_ptr<caf::io::network::multiplexer> acquire_least_used() {
    const std::lock_guard lock{mutex_};
    return *std::ranges::min_element(link_counts_, {},
                                     [](const auto& one) { return one.use_count(); });
  }

  std::vector<caf::io::network::multiplexer*> for_clients, for_links;

private:
  std::mutex mutex_; // concurrent dials must not choose the same loop
  std::vector<std::shared_ptr<caf::io::network::multiplexer>> link_counts_; // each link has a copy
  stall_watch watch_;
  std::deque<event_loop> loops_; // the main loop first
  std::vector<caf::io::network::multiplexer::supervisor_ptr> supervisors_;
  std::vector<std::thread> threads_;
};

} // namespace

std::uint32_t io_threads_for(std::uint32_t configured, unsigned cores) {
  if (configured != 0) return configured;
  return cores <= 2 ? 1 : std::min(cores, io_threads_max);
}

void load_event_loops(caf::actor_system_config& config, std::uint32_t io_threads,
                      busy_poll polling) {
  load_loop_clock(config);
  config.module_factories.emplace_back(
    [io_threads, polling](caf::actor_system& system) -> caf::actor_system::module* {
      return new socket_host{system, io_threads, polling}; // CAF owns its modules
    });
}

std::vector<caf::io::network::multiplexer*> client_loops(caf::actor_system& system) {
  auto* host = dynamic_cast<socket_host*>(&system.middleman());
  if (host == nullptr) return {};
  return host->for_clients;
}

std::vector<caf::io::network::multiplexer*> link_loops(caf::actor_system& system) {
  auto* host = dynamic_cast<socket_host*>(&system.middleman());
  if (host == nullptr) return {};
  return host->for_links;
}

std::shared_ptr<caf::io::network::multiplexer> acquire_link_loop(caf::actor_system& system) {
  auto* host = dynamic_cast<socket_host*>(&system.middleman());
  return host == nullptr ? nullptr : host->acquire_least_used();
}

caf::execution_unit* home_at_sockets(caf::actor_system& system) {
  if (auto* here = event_loop::current(); here != nullptr && &here->system() == &system)
    return here;
  return &system.middleman().backend();
}

caf::execution_unit* disk_home_of(caf::io::network::multiplexer& loop) {
  if (auto* ours = dynamic_cast<event_loop*>(&loop)) return &ours->disk_home();
  return &loop;
}

client_read_budget* client_budget_of(caf::io::network::multiplexer& loop) {
  auto* ours = dynamic_cast<event_loop*>(&loop);
  if (ours == nullptr || &loop != &loop.system().middleman().backend()) return nullptr;
  return &ours->client_budget();
}

std::shared_ptr<link_backlog> backlog_of(caf::io::network::multiplexer& loop) {
  const auto* ours = dynamic_cast<event_loop*>(&loop);
  return ours == nullptr ? nullptr : ours->backlog();
}

} // namespace cafmq
