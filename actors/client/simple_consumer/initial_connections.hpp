#pragma once

#include <chrono>
#include <map>

#include "messages/client.hpp"

namespace cafmq {

/// A client dials all replicas at once, so a slave can be connected before its master. That slave
/// would refuse pops although nothing is wrong.
class initial_connections {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A master that the view names for the first time is awaited until `deadline`.
  void show(const topic_view& view, time_point deadline) {
    for (const auto& [broker, address] : view.addresses)
      deadlines_.try_emplace(broker, deadline);
    for (const auto& [broker, link] : view.brokers)
      deadlines_[broker] = time_point::min();
  }

  bool awaits_master_of(const broker_name& broker, time_point now) const {
    const auto found = deadlines_.find(broker);
    return found != deadlines_.end() && now < found->second;
  }

private:
  std::map<broker_name, time_point> deadlines_;
};

} // namespace cafmq
