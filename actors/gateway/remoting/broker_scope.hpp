#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "messages/admin/cluster_info.hpp"

namespace cafmq::gateway {

/// The brokers at which a proxied client joins its groups: those in the routes of its topics, as
/// without a proxy. A broker stays, because it leaves the routes while it is down.
///
/// The topics of a producer are known only from its route requests. If those take another
/// connection, all brokers count, so that each can check its transactions.
class broker_scope {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void note_route_request() {
    polls_routes_ = true;
    narrow();
  }
  /// A group keeps a retry queue wherever it has joined once. So a consumer that also produces gets
  /// the time for a route poll before all brokers count.
  void note_heartbeat(bool consumes, bool produces, time_point now) {
    constexpr std::chrono::seconds poll_limit{45}; // official clients poll every 30 s
    if (consumes) narrow();
    if (!first_heartbeat_) first_heartbeat_ = now;
    if (produces && is_narrow_ && !polls_routes_ && now > *first_heartbeat_ + poll_limit) give_up();
  }
  /// Its topics cannot be followed, so all brokers count from now on.
  void give_up() {
    is_stale_ |= !has_given_up_;
    has_given_up_ = true;
  }

  /// True: look up the route, and call `end_lookup`.
  bool begin_lookup() {
    if (lookups_ == lookups_max) give_up();
    if (!has_given_up_) ++lookups_;
    return !has_given_up_;
  }
  void end_lookup(const topic_route& route) {
    --lookups_;
    for (const auto& one : route.brokers)
      is_stale_ |= brokers_.insert(one.broker.value).second && is_narrow_;
  }

  /// A client whose topics do not exist yet needs a broker, too.
  void take_directory(const cluster_info& cluster) {
    is_stale_ = false;
    const auto first = std::ranges::find_if(
      cluster.brokers, [](const broker_route& one) { return one.addresses.contains(0); });
    fallback_ = first == cluster.brokers.end() ? "" : first->broker.value;
  }

  bool contains(const std::string& broker) const {
    if (!is_narrow_ || has_given_up_) return true;
    return brokers_.empty() ? fallback_.empty() || broker == fallback_ : brokers_.contains(broker);
  }
  /// It has changed since the last directory.
  bool needs_directory() const { return is_stale_ && lookups_ == 0; }
  bool is_settled() const { return !is_stale_ && lookups_ == 0; }

private:
  static constexpr std::size_t lookups_max = 256;

  void narrow() {
    is_stale_ |= !is_narrow_;
    is_narrow_ = true;
  }

  std::set<std::string> brokers_;
  std::optional<time_point> first_heartbeat_;
  bool polls_routes_ = false;
  std::string fallback_;
  std::size_t lookups_ = 0;
  bool is_narrow_ = false;
  bool has_given_up_ = false;
  bool is_stale_ = false;
};

} // namespace cafmq::gateway
