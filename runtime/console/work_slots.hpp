#pragma once

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace cafmq::web {

/// Limits the changes and message searches that run at once, because they share the node's memory.
/// One user gets only half of the slots. Thread-safe.
class work_slots {
public:
  static constexpr std::size_t slots_max = 4;

  /// The slot is taken as long as the result lives. Null: none became free in time.
  std::shared_ptr<void> take(const std::string& user, std::chrono::milliseconds patience) {
    std::unique_lock lock{mutex_};
    if (!freed_.wait_for(lock, patience, [&] {
          return users_.size() < slots_max && users_.count(user) < slots_max / 2;
        }))
      return nullptr;
    return {this, [slot = users_.insert(user)](work_slots* slots) {
              const std::lock_guard held{slots->mutex_};
              slots->users_.erase(slot);
              slots->freed_.notify_all();
            }};
  }

private:
  std::mutex mutex_;
  std::condition_variable freed_;
  std::multiset<std::string> users_;
};

} // namespace cafmq::web
