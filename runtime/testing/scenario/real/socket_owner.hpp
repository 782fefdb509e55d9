#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <sys/types.h>

namespace cafmq::scenario {

/// The two ends of a TCP connection over IPv4, as the process sees them that has it.
struct connection_ends {
  std::uint16_t own_port = 0;
  std::uint16_t other_port = 0;
};

/// The inode of a connection's socket in a table as /proc/net/tcp; 0: it is not there.
std::uint64_t inode_of(std::string_view table, connection_ends connection);

/// The name of the process that has the connection; empty: none of these.
std::string owner_of(connection_ends connection, const std::map<std::string, pid_t>& processes);

} // namespace cafmq::scenario
