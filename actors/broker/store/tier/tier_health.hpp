#pragma once

#include <mutex>
#include <string>

namespace cafmq {

/// What is wrong with a replica's tier. For any thread.
class tier_health {
public:
  std::string problem() const {
    const std::lock_guard lock{mutex_};
    return problem_;
  }
  void set_problem(std::string text) {
    const std::lock_guard lock{mutex_};
    problem_ = std::move(text);
  }

private:
  mutable std::mutex mutex_;
  std::string problem_;
};

} // namespace cafmq
