#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <sys/types.h>

namespace cafmq::scenario {

/// The two ends of a TCP connection as the process sees them that has it.
struct connection_ends {
  std::uint16_t own_port = 0;
  std::uint16_t other_port = 0;
};

/// The inode of a connection's socket in a table as /proc/net/tcp; 0: it is not there.
std::uint64_t inode_of(std::string_view table, connection_ends connection);

/// Which processes have which sockets at one moment. Those of descendants count as their own.
class socket_owners {
public:
  explicit socket_owners(const std::map<std::string, pid_t>& processes);

  /// The name of the process that has the connection; empty: none of these.
  std::string owner_of(connection_ends connection);

private:
  void add(const std::string& name, pid_t process);

  std::map<std::string, pid_t> processes_;
  bool has_descendants_ = false;
  std::string table_;
  std::map<std::string, std::string> names_; ///< by the target of a descriptor
};

} // namespace cafmq::scenario
