#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/scenario/cluster/node_settings.hpp"
#include "runtime/testing/scenario/story.hpp"
#include "runtime/testing/simulation/simulated_port.hpp"

namespace cafmq::scenario {

/// Runs the procedures of `cafmq topic update`, `cluster drain`, `site promote` and `cluster
/// rollout` while everything else goes on. It only chooses their arguments, and when to repeat
/// them.
class simulated_operator {
public:
  /// All arguments must outlive it. It adds no actor before its first command.
  simulated_operator(simulation::simulated_cluster& cluster, const story& of,
                     const node_settings& settings, std::function<void(event)> tell);

  /// Whether steps of this kind are its commands.
  static bool runs(deed kind);
  /// Returns when the command has a result, or after 10 ms. It tells the result when there is one.
  /// A step interrupts the command for the same topic or drain. Moves and restarts queue.
  void begin(const step& what, int index);
  /// Before the topic is created or deleted.
  void leave_topic(const std::string& topic);
  void interrupt_all() { sessions_.clear(); }

  /// What a command still waits for; empty: nothing, except for consumers of removed queues.
  std::string awaited() const;
  /// Those of the site that was promoted last.
  std::vector<std::string> name_servers() const;

  /// A restart needs this `stop` or `start`, which cannot be done while an actor is at work.
  bool has_process_step() const { return !process_steps_.empty(); }
  /// Does each with `act`, which also gets the index of the restart.
  void do_process_steps(const std::function<void(const step&, int)>& act);

private:
  struct command {
    step what;
    int index;
  };
  /// Runs the commands for one subject in turn.
  struct session {
    std::deque<command> queued;
    std::string awaited;
    std::shared_ptr<simulation::simulated_port::task> task;
  };

  void enqueue(const std::string& subject, command next);
  void run(session& in, const command& next);
  void change_queues(session& in, const command& next);
  void drain(session& in, const command& next);
  void move_site(session& in, const command& next);
  void restart(session& in, const command& next);
  void await_process_step(const command& next);
  /// Repeats `attempt` while it may still succeed, and tells the step's result.
  bool report(session& in, const command& next, std::chrono::seconds patience,
              const std::function<void(const cluster_questions&)>& attempt);

  simulation::simulated_cluster& cluster_;
  const story& scenario_;
  const node_settings& settings_;
  std::function<void(event)> tell_;
  bool is_standby_active_ = false;
  std::deque<command> process_steps_;
  std::shared_ptr<simulation::simulated_port> port_;
  std::map<std::string, session> sessions_; ///< by subject
};

} // namespace cafmq::scenario
