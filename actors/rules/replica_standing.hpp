#pragma once

#include <cstdint>
#include <string>

#include "messages/replica_state.hpp"

namespace cafmq {

// Releases 1.1 and 1.2 have no messages for the state of a replica. They append it to fields that
// release 1.0 does not read. These functions translate for a peer of those releases.

/// Appends it to the cluster name.
void add_standing(report_member& report, const replica_standing& standing);
replica_standing standing_of(const report_member& report);

/// What replica `to` can be told of a directive.
member_told as_member_told(const replica_directive& directive, std::int64_t to);
replica_directive as_directive(member_told told, std::int64_t to);

/// The command with which an operator decides for a replica. One that has no role yet is not
/// registered, and needs its address.
inline std::string force_command(const std::string& broker, const std::string& member,
                                 const std::string& address = {}) {
  return "cafmq cluster promote " + broker + " " + member + " --force"
         + (address.empty() ? "" : " --at " + address);
}

} // namespace cafmq
