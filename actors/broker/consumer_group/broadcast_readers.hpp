#pragma once

#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "messages/replication.hpp"

namespace cafmq {

/// A set of broadcasting consumers and queues. Such a consumer stores its own offsets, so the
/// broker can only remember whether it has checked them.
class broadcast_readers {
public:
  /// Beyond this many, every reader counts as known.
  static constexpr std::size_t size_max = 100'000;

  broadcast_readers() = default;
  explicit broadcast_readers(const std::vector<queue_owner>& saved) {
    for (const auto& one : saved)
      add(one.queue, one.client);
  }

  bool empty() const { return readers_.empty(); }
  /// Whether it was unknown.
  bool add(const local_queue& queue, const client_id& client) {
    return !contains(queue, client) && readers_.emplace(queue, client).second;
  }
  bool contains(const local_queue& queue, const client_id& client) const {
    return readers_.size() >= size_max || readers_.contains({queue, client});
  }
  template <class Predicate>
  void forget_topics(Predicate is_gone) {
    std::erase_if(readers_, [&](const auto& one) { return is_gone(one.first.topic); });
  }

  /// Sorted by queue.
  std::vector<queue_owner> saved() const {
    std::vector<queue_owner> result;
    result.reserve(readers_.size());
    for (const auto& [queue, client] : readers_)
      result.push_back({queue, client});
    return result;
  }

private:
  std::set<std::pair<local_queue, client_id>> readers_;
};

} // namespace cafmq
