#pragma once

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "actors/support/refusal_limit.hpp"
#include "runtime/net/peer_policy.hpp"

namespace cafmq {

/// Logs connections that were refused, within an `audit::refusal_limit`. Thread-safe.
class refusal_log {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// This node refused a peer of the native protocol.
  void native_refused(const peer_address& peer, const std::string& reason);
  /// This node refused an application.
  void client_refused(const peer_address& peer, const std::string& reason);
  /// A server refused this process, or could not be verified.
  void dial_denied(const std::string& problem);

  /// `text` with the number of lines left out before it; nullopt: leave this one out.
  std::optional<std::string> admit(const std::string& host, const std::string& text,
                                   time_point now);

private:
  std::mutex mutex_;
  audit::refusal_limit limit_;
  std::int64_t left_out_ = 0;
};

} // namespace cafmq
