#pragma once

#include <atomic>
#include <caf/io/network/multiplexer.hpp>
#include <caf/resumable.hpp>
#include <chrono>
#include <cstdint>
#include <thread>

#include "actors/broker/store/log_home.hpp"

namespace cafmq {

/// Lets the commit log run in the thread of the sockets while the disk is quick: most of what a
/// single send costs is to wake other threads. A visit is a disk job of the main loop, so a stall
/// that comes without warning does not block the sockets either. One log only.
class log_host : public log_home {
public:
  /// `may_visit` false: always in its own thread. After a flush that took longer than
  /// `quick_flush_max`, writes may soon have to wait as well.
  log_host(caf::actor_system& system, bool may_visit,
           std::chrono::milliseconds quick_flush_max = std::chrono::milliseconds{100});
  ~log_host() override { end(); }

  /// Ends its thread; the log must have ended. The home itself must outlive the actor system, see
  /// `keep_until_end`.
  void end();

  void exec_later(caf::resumable* log) override;
  void flush_begins() override;
  void flush_ends() override;
  void expect_replica() override;

protected:
  void expect_file_work() override { file_work_comes_ = true; }
  void expect_sync_result() override { sync_result_comes_ = true; }

private:
  using clock = std::chrono::steady_clock;

  clock::duration flush_time() const; // so far
  void run();

  caf::io::network::multiplexer& sockets_;
  const bool may_visit_;
  const std::chrono::milliseconds quick_flush_max_;
  caf::execution_unit& visited_;
  std::atomic<bool> file_work_comes_{false};
  std::atomic<bool> sync_result_comes_{false};
  std::atomic<clock::rep> flush_begun_{0}; // 0: none is under way
  std::atomic<bool> was_quick_{true};      // the last flush

  std::atomic<caf::resumable*> next_{nullptr}; // for the log's own thread
  std::atomic<std::uint32_t> news_{0};         // counts what the thread is told
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

} // namespace cafmq
