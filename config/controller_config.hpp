#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace cafmq {

/// A controller: with the others it decides who is the master of a broker name. JSON section
/// `controller`.
struct controller_config {
  /// Port of the native link; 0 takes a free one.
  std::uint16_t listen_port = 9878;
  std::string bind_address = "127.0.0.1";
  /// All controllers, this one included, host:port; the same list in the same order everywhere.
  std::vector<std::string> controller_peers;
  /// Which of them this one is, from 1 on.
  std::int64_t controller_id = 1;
  /// Where it keeps what was decided. Empty: as `node_config::in_memory` says.
  std::string controller_store_path;
  /// A master that was not heard of for so long has lost its office.
  std::chrono::milliseconds master_lease{2'000};
  /// Followers that do not hear of the leading controller for so long elect another one.
  std::chrono::milliseconds election_timeout{500};
  std::chrono::milliseconds heartbeat_interval{100};
  /// Where no member in sync is left, one that lacks messages may become the master.
  bool enable_elect_unclean_master = false;
  /// With an empty disk it waits until running controllers add it, and ignores `controller_peers`.
  bool joins = false;
  /// A broker name that the controllers do not know gets a master when so many replicas run.
  /// 0: when no replica with messages can be missing, as far as the running nodes tell.
  std::int32_t initial_replicas = 0;
  /// Planned switchovers spread the masters of several broker names over the machines.
  bool balance_masters = false;
};

} // namespace cafmq
