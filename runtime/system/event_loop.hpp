#pragma once

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/event_handler.hpp>
#include <caf/resumable.hpp>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "actors/broker/protocol/job_messages.hpp"
#include "runtime/system/busy_poll.hpp"
#include "runtime/system/client_read_budget.hpp"
#include "runtime/system/link_backlog.hpp"

namespace cafmq {

class loop_clock;
class stall_watch;

/// Without a bound one endless sender starves every other actor of its thread.
inline constexpr std::size_t messages_per_turn_max = 200;

/// Sockets, and the actors that serve them, on one thread at a time. It differs from CAF's loop in
/// three ways:
///
/// - A message passes through all actors of the loop before the sockets are polled again.
/// - Other threads make a system call only to wake a sleeping loop, and never wait for it. CAF
///   writes each actor into a pipe, which can fill up.
/// - An actor in `disk_home` may wait for the disk. If it does, a spare thread takes over the loop.
///
/// The thread therefore changes now and then: use `current`, not `thread_id`.
class event_loop : public caf::io::network::default_multiplexer {
public:
  /// With so many disk jobs stalled, further ones wait until one of them returns.
  static constexpr std::size_t stalled_jobs_max = 4;

  /// `watch` calls `relieve_stall`. `name` is that of its threads, 15 characters at most.
  event_loop(caf::actor_system& actors, stall_watch& watch, std::string name,
             busy_poll polling = busy_poll{});

  /// The loop to which the calling thread belongs; null: none.
  static event_loop* current();

  /// This loop fires its timers. Call it before `run`.
  void drive(loop_clock& clock) { timers_.emplace(*this, clock); }

  /// Returns when the supervisor is gone and all sockets are closed.
  void run() override;
  /// Any thread may call it.
  void exec_later(caf::resumable* actor) override;

  /// For expensive work that must not delay the rest. Each turn runs the oldest such action and the
  /// actors that it wakes, and further ones for up to a fifth of the turn's time. Only the thread
  /// that has the loop may call it, so no disk job.
  void defer(std::function<void()> action) { deferred_.push_back(std::move(action)); }

  /// Runs `write` before the sockets are polled again, so that it has all output of this turn. It
  /// must wake no actor. The same threads may call it as `defer`.
  void at_end_of_turn(std::function<void()> write) { writes_.push_back(std::move(write)); }

  /// For a socket's handler, outside any actor: runs the actors that are ready now, up to the first
  /// that may wait for the disk.
  void run_ready_actors();

  /// For actors that use the store. They may run beside the loop's other actors, so they share
  /// nothing with them but messages and thread-safe objects.
  caf::execution_unit& disk_home() { return disk_home_; }

  /// A response will come soon, so the loop may poll for it before it next sleeps. Any thread may
  /// call it.
  void expect_response() { expects_response_ = true; }

  /// From its next turn on, the loop's threads yield to others when cores are short. Any thread may
  /// call it.
  void lower_priority() { has_low_priority_ = true; }

  /// Of the native links in this loop.
  const std::shared_ptr<link_backlog>& backlog() const { return backlog_; }

  /// Only the thread that has the loop may use it.
  client_read_budget& client_budget() { return client_budget_; }

  /// Gives the loop to a spare thread if the disk job of the last call still runs. False: there has
  /// been no disk job since then.
  bool relieve_stall();

  /// After `run`: releases what was scheduled too late. False: there was nothing.
  bool discard_jobs();

private:
  struct job {
    caf::resumable* actor = nullptr; ///< with one reference
    bool uses_disk = false;
  };

  class disk_unit : public caf::execution_unit {
  public:
    explicit disk_unit(event_loop& loop) : execution_unit(&loop.system()), loop_(loop) {}
    void exec_later(caf::resumable* actor) override { loop_.schedule({actor, true}); }

  private:
    event_loop& loop_;
  };

  /// An eventfd among the sockets.
  class wake_event : public caf::io::network::event_handler {
  public:
    explicit wake_event(event_loop& loop);
    void signal() const;
    void handle_event(caf::io::network::operation) override;
    void removed_from_loop(caf::io::network::operation) override {}
    void graceful_shutdown() override {}
  };

  class timer_event : public caf::io::network::event_handler {
  public:
    timer_event(event_loop& loop, loop_clock& clock);
    void handle_event(caf::io::network::operation) override;
    void removed_from_loop(caf::io::network::operation) override {}
    void graceful_shutdown() override {}

  private:
    loop_clock& clock_;
  };

  void schedule(job next);
  void work();
  bool await_vacancy();
  void serve();
  bool run_round();
  bool run_deferred();
  bool run_next();
  void run_job(job next);
  bool has_jobs();
  void poll_sockets();
  bool poll_busily();

  stall_watch& watch_;
  const std::string name_;
  disk_unit disk_home_{*this};
  wake_event wake_{*this};
  std::optional<timer_event> timers_;
  std::atomic<bool> expects_response_{false};
  std::atomic<bool> has_low_priority_{false};
  busy_poll busy_poll_;
  client_read_budget client_budget_;
  std::deque<std::function<void()>> deferred_;
  std::vector<std::function<void()>> writes_;
  std::optional<std::chrono::steady_clock::time_point> deferred_since_; // the last turn left some
  std::shared_ptr<link_backlog> backlog_ = std::make_shared<link_backlog>();

  std::mutex mutex_; // guards what follows
  std::deque<job> ready_;
  std::vector<job> postponed_; // disk jobs beyond `stalled_jobs_max`
  bool is_sleeping_ = false;   // nobody has signalled `wake_` yet
  std::uint64_t disk_jobs_ = 0;
  std::uint64_t checked_disk_jobs_ = 0; // by `relieve_stall`
  bool is_in_disk_job_ = false;         // the thread that has the loop
  std::size_t stalled_jobs_ = 0;        // each on a thread that has lost the loop
  bool is_vacant_ = true;               // no thread has the loop
  bool has_ended_ = false;
  std::condition_variable vacated_;
  std::vector<std::thread> spare_threads_;
};

} // namespace cafmq
