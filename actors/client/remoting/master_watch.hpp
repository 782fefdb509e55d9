#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/topic_route.hpp"

namespace cafmq::remote {

/// RocketMQ's protocol pushes no route changes, and clients poll every 30 s. This decides when to
/// poll faster: for a limited time after a topic has lost a writable broker, as in a failover.
class master_watch {
public:
  static constexpr int polls_max = 40;

  /// Takes a polled route; an empty one for an unknown topic. Returns when to poll it again.
  std::optional<std::chrono::milliseconds> note(const topic_route& route);
  /// The connection to a broker has ended. Returns the topics to poll now.
  std::vector<topic_name> lose(const std::string& address);
  /// There is a connection to it again.
  void find(const std::string& address);
  /// A poll that `note` or `lose` has asked for is sent.
  void begin_poll(const topic_name& topic);
  void keep_only(const std::vector<topic_name>& topics);

private:
  struct watched {
    std::set<std::string> masters; ///< the addresses of the writable ones, before the loss
    std::set<std::string> lost;
    int polls = 0;
    bool is_due = false;
  };
  std::map<topic_name, watched> topics_;
};

} // namespace cafmq::remote
