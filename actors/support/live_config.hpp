#pragma once

#include <atomic>
#include <cassert>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "config/broker_config.hpp"

namespace cafmq {

/// The settings of a broker as they are in force. Any thread may use it.
class live_config {
public:
  explicit live_config(broker_config first) : now_(std::move(first)) {}

  broker_config get() const {
    const std::lock_guard lock{mutex_};
    return now_;
  }

  void set(broker_config next) {
    const std::lock_guard lock{mutex_};
    now_ = std::move(next);
    ++version_;
  }

  /// node.logLevel, which is the only live key outside the broker's sections.
  std::string log_level() const {
    const std::lock_guard lock{mutex_};
    return log_level_;
  }

  void set_log_level(std::string level) {
    const std::lock_guard lock{mutex_};
    log_level_ = std::move(level);
  }

  std::uint64_t version() const { return version_.load(std::memory_order_acquire); }

private:
  mutable std::mutex mutex_;
  broker_config now_;
  std::string log_level_;
  std::atomic<std::uint64_t> version_{0};
};

/// Keeps one actor's copy of the settings current. It is cheap enough for each message.
class config_follower {
public:
  config_follower() = default; ///< the settings never change
  explicit config_follower(std::shared_ptr<const live_config> source)
      : source_(std::move(source)) {}

  bool has_news() const { return source_ && source_->version() != seen_; }

  /// Empty if the settings never change.
  std::string log_level() const { return source_ ? source_->log_level() : std::string{}; }

  /// Pre: `has_news`.
  broker_config take() {
    assert(has_news());
    seen_ = source_->version();
    return source_->get();
  }

private:
  std::shared_ptr<const live_config> source_;
  std::uint64_t seen_ = 0;
};

} // namespace cafmq
