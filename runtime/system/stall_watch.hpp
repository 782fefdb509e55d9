#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

namespace cafmq {

/// A thread that checks every 10 ms whether an event loop waits for the disk. It sleeps while the
/// loops are idle.
class stall_watch {
public:
  stall_watch() = default;
  ~stall_watch() { stop(); }
  stall_watch(const stall_watch&) = delete;
  stall_watch& operator=(const stall_watch&) = delete;

  /// `check` returns whether a loop has run a disk job since the last call.
  void start(std::function<bool()> check);
  void stop();
  /// Any thread calls it once `check` can see a new disk job. Cheap unless the thread sleeps.
  void wake();

private:
  void run(const std::function<bool()>& check);

  std::mutex mutex_;
  std::condition_variable changed_;
  std::atomic<bool> is_asleep_{false};
  bool is_stopping_ = false;
  std::thread thread_;
};

} // namespace cafmq
