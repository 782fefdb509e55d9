#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "messages/reachability.hpp"

namespace cafmq {

/// Which brokers a name server reaches, what the other name servers reach, and so whether its
/// clients are better off elsewhere. It is not ready in two cases:
///
/// - Another name server reaches all that this one does, and more. That order has no cycles, so at
///   least one stays ready, and all do when a broker has failed for everybody.
/// - It reaches no serving broker, and the other name servers have fallen silent.
///
/// Time is counted in rounds. A process that was frozen has missed no rounds, so it suspects
/// nobody.
class reach_table {
public:
  static constexpr std::chrono::milliseconds round_interval{500};
  /// Rounds that have begun since the last response, when its sender counts as silent.
  static constexpr int silent_rounds = 3;
  /// Name servers notice a failure up to a round apart, and their reports take time.
  static constexpr int outdone_rounds = 3;

  struct registered_replica {
    std::string address;
    broker_name broker;
    bool is_master = false;
    bool is_acting = false;
    bool takes_probes = false; ///< else it counts as serving while it is registered
  };

  /// Call it every `round_interval`, and then probe the replicas and report to the `peers`.
  void begin_round(const std::vector<registered_replica>& registered);

  /// True: the replica has begun or ceased to serve.
  bool take_probe(const std::string& address, const replica_probed& response);
  /// `sender` is any name that differs between name servers.
  void take_report(const std::string& sender, report_reach content);
  /// It had responded before this name server was restarted.
  void restore_peer(const std::string& address);
  void peer_responded(const std::string& address);
  /// A peer that closes its connection has exited, which says nothing about the network.
  /// The same holds for one that refuses a connection.
  void peer_closed(const std::string& address);
  /// A peer that had exited falls silent if this connection is neither accepted nor refused.
  void peer_dialed(const std::string& address);

  /// The name servers that the replicas register with, this one included. Empty: it is alone.
  std::vector<std::string> peers() const;
  bool is_replica_silent(const std::string& address) const;
  bool is_peer_silent(const std::string& address) const;
  bool has_peer_responded(const std::string& address) const; ///< ever
  /// The second of the two cases above.
  bool is_isolated() const;
  report_reach report_for(const std::string& receiver) const;
  name_server_status status() const;

private:
  struct replica {
    registered_replica is;
    int rounds = 0; ///< since its last response
    bool is_serving = false;
    std::vector<std::string> name_servers{};
  };
  struct peer {
    std::optional<int> rounds{}; ///< since its last response; nullopt: it has exited, or is new
    int unlisted_rounds = 0;
    bool has_responded = false; ///< ever
  };
  struct report {
    report_reach content;
    int rounds = 0;
  };

  void update_replicas(const std::vector<registered_replica>& registered);
  void update_peers();
  std::map<broker_name, reached_broker> reached(const std::string& receiver = {}) const;
  std::vector<broker_name> reached_only_elsewhere() const;

  std::map<std::string, replica> replicas_; ///< by address
  std::map<std::string, peer> peers_;       ///< likewise
  std::map<std::string, report> reports_;   ///< by sender
  int outdone_for_ = 0;                     ///< rounds in a row
};

} // namespace cafmq
