#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "messages/ids.hpp"
#include "messages/name_server.hpp"

namespace cafmq {

/// D29: which replicas of each broker name have messages, and of which log. A master with another
/// log would hide them.
class known_logs {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A replica is remembered for `timeout` after its last registration.
  explicit known_logs(std::chrono::milliseconds timeout = {}) : timeout_(timeout) {}

  /// The address of a replica that keeps `claimant` from becoming the master; nullopt: none does.
  std::optional<std::string> rival_of(const register_broker& claimant) const;
  /// The registration was accepted.
  void add(const register_broker& registered, time_point now);
  /// An operator does not expect this replica back.
  void forget(const broker_name& broker, const std::string& address);
  void expire(time_point now);

  /// A line for each replica that has the master's log, if its broker name has controllers.
  std::string text() const;
  /// Reads `text()`. An operator may have chosen another log since, so these replicas keep out only
  /// a master without messages.
  void restore(const std::string& saved, time_point now);

private:
  struct replica {
    std::string log_id;
    time_point heard;
    bool is_restored = false;
  };
  struct of_broker {
    std::map<std::string, replica> replicas; ///< with messages, by address
    std::optional<std::string>
      master_log{}; ///< of the last master that had messages, or was forced
    bool has_controllers = false;
  };

  std::chrono::milliseconds timeout_;
  std::map<broker_name, of_broker> brokers_;
};

} // namespace cafmq
