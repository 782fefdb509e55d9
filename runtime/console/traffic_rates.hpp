#pragma once

#include <chrono>
#include <map>
#include <string>

#include "messages/admin/traffic.hpp"

namespace cafmq::web {

/// Messages a second through each topic, between the last two looks at what brokers have counted.
class traffic_rates {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct flow {
    double in = 0;
    double out = 0; ///< to all groups together
  };

  /// `counted` is by the brokers' addresses. One that is silent goes on where it was, for
  /// ten minutes.
  void add(const std::map<std::string, broker_traffic>& counted, time_point now);
  flow of(const topic_name& topic) const;

private:
  struct total {
    std::int64_t in = 0;
    std::int64_t out = 0;
  };
  struct broker {
    std::map<topic_name, total> totals;
    time_point looked_at{};
  };

  std::map<std::string, broker> brokers_; ///< by address
  std::map<topic_name, flow> flows_;
};

} // namespace cafmq::web
