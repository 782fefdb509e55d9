#pragma once

#include <functional>
#include <memory>

#include "runtime/admin/admin_port.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::simulation {

/// The process of the operator's client. No name in a scenario has a blank.
inline constexpr const char* operator_process = "the operator";

/// Ends a task that is destroyed while it waits. Catch it only to rethrow it.
struct task_interrupted {};

/// Runs blocking admin procedures in virtual time. A task has a thread for its stack, but runs only
/// while the simulation waits for it, so one seed still gives one history.
class simulated_port final : public admin_port {
public:
  /// To destroy one interrupts it, as Ctrl-C does with a command. Destroy all before their port.
  class task;

  /// Starts the operator's client, whose links have no faults. `cluster` must outlive the port.
  explicit simulated_port(simulated_cluster& cluster);

  /// Runs `body` until it first waits. It may not call a function that lets actors run.
  std::shared_ptr<task> start(std::function<void()> body);
  static bool has_ended(const task& one);

  // Only tasks call the functions that wait.
  const client_config& config() const override { return config_; }
  client_handle routes() const override { return routes_; }
  connector_handle connector() const override { return connector_; }
  std::unique_ptr<request_batch> open_batch() override;
  time_point now() const override { return system_.now(); }
  wall_time_ms wall_now() const override { return system_.wall_now(); }
  void sleep_for(std::chrono::milliseconds duration) override;
  void run_together(std::size_t count, const std::function<void(std::size_t)>& work) override;

private:
  class batch;

  /// Returns a function that resumes the running task if its wait is over.
  std::function<void()> waker() const;
  void wait_until(time_point end, const std::function<bool()>& is_over);

  deterministic_system& system_;
  client_config config_;
  connector_handle connector_;
  client_handle routes_;
  task* running_ = nullptr;
};

} // namespace cafmq::simulation
