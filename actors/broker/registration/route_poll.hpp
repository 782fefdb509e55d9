#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "messages/names.hpp"

namespace cafmq {

/// The routes that a broker has yet to ask one name server for. Only a few requests are open at a
/// time, so that sends do not wait behind thousands.
class route_poll {
public:
  static constexpr std::size_t open_max = 64;

  explicit route_poll(const std::vector<topic_name>& topics)
      : unasked_(topics.begin(), topics.end()) {}

  bool has_backlog() const { return !unasked_.empty(); }

  /// The topic to ask for now, if any. `finish` must follow its response.
  std::optional<topic_name> next() {
    if (unasked_.empty() || open_ == open_max) return std::nullopt;
    ++open_;
    auto topic = std::move(unasked_.front());
    unasked_.pop_front();
    return topic;
  }
  void finish() { --open_; }

private:
  std::deque<topic_name> unasked_;
  std::size_t open_ = 0;
};

} // namespace cafmq
