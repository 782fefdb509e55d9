#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "messages/controlling.hpp"

namespace cafmq {

// What replicas and controllers tell each other so that a stale replica does not win. It travels in
// fields that earlier releases do not read, because their wire messages cannot change and an
// unknown one would close the connection.

/// The defaults stand for a replica of an earlier release.
struct replica_standing {
  /// Since its process started, it has led or has caught up with a master. Otherwise its store may
  /// be an old copy.
  bool is_verified = true;
  bool is_master = false;
  std::map<std::int64_t, std::string> peers{}; ///< the other replicas that its store has known
  bool is_restored = false; ///< it is not verified, and knows that its store is an old copy

  bool operator==(const replica_standing&) const = default;
};

/// Appends it to the cluster name.
void add_standing(report_member& report, const replica_standing& standing);
replica_standing standing_of(const report_member& report);

/// Tells a master the other replicas, which may have what is corrupt in its log. As a slave it has
/// known only its masters. Appends them to the address, which only the slaves read.
void add_peers(reign& told, const std::map<std::int64_t, std::string>& peers);
/// Removes them from the address again.
std::map<std::int64_t, std::string> take_peers(reign& told);

/// Lets a slave set aside acknowledged messages that its master lacks. Only masters read `gone`.
inline void allow_discarding(member_told& told, std::int64_t slave) { told.gone = {slave}; }
inline bool allows_discarding(const member_told& told, std::int64_t slave) {
  return told.reign.master != slave && std::ranges::count(told.gone, slave) > 0;
}

/// The command with which an operator decides for a replica. One that has no role yet is not
/// registered, and needs its address.
inline std::string force_command(const std::string& broker, const std::string& member,
                                 const std::string& address = {}) {
  return "cafmq cluster promote " + broker + " " + member + " --force"
         + (address.empty() ? "" : " --at " + address);
}

} // namespace cafmq
