#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace cafmq {

/// Whether a port of the standby site passes its clients on to the active site, and to which
/// address. Any thread may use it.
class site_forwarding {
public:
  /// An empty address means that the active site is not known yet.
  void turn_on(std::string address) {
    const std::lock_guard lock{mutex_};
    address_ = std::move(address);
    if (!is_on_.exchange(true))
      for (const auto& tell : listeners_)
        tell();
  }
  void turn_off() { is_on_ = false; }

  /// `tell` is called whenever it is turned on, and must not use this object.
  void listen(std::function<void()> tell) {
    const std::lock_guard lock{mutex_};
    listeners_.push_back(std::move(tell));
  }

  bool is_on() const { return is_on_.load(std::memory_order_relaxed); }
  std::string address() const {
    const std::lock_guard lock{mutex_};
    return address_;
  }

private:
  std::atomic<bool> is_on_{false};
  mutable std::mutex mutex_;
  std::string address_;
  std::vector<std::function<void()>> listeners_;
};

} // namespace cafmq
