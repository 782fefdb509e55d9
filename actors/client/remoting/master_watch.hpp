#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

#include "messages/topic.hpp"

namespace cafmq::remote {

/// RocketMQ's protocol pushes no route changes, and clients poll every 30 s. This decides when to
/// poll faster: for a limited time after a topic has lost a writable broker, as in a failover.
class master_watch {
public:
  static constexpr std::chrono::milliseconds interval{250};
  static constexpr int polls_max = 120;

  /// Takes a polled route; an empty one for an unknown topic. True: poll it again after `interval`.
  bool note(const topic_route& route);
  /// The poll that `note` has asked for is sent.
  void begin_poll(const topic_name& topic);
  void keep_only(const std::vector<topic_name>& topics);

private:
  struct watched {
    std::size_t writable = 0; ///< brokers, before the loss
    int polls = 0;
    bool is_due = false;
  };
  std::map<topic_name, watched> topics_;
};

} // namespace cafmq::remote
