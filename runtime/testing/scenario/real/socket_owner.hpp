#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <sys/types.h>
#include <utility>

namespace cafmq::scenario {

/// The two ends of a TCP connection as the process sees them that has it.
struct connection_ends {
  std::uint16_t own_port = 0;
  std::uint16_t other_port = 0;
};

/// The inode of a connection's socket in a table as /proc/net/tcp; 0: it is not there.
std::uint64_t inode_of(std::string_view table, connection_ends connection);

/// Which processes have which sockets at one moment. Those of descendants count as their own. All
/// links wait during a search, so it reads as little of /proc as it can.
class socket_owners {
public:
  /// `known`: processes that have had connections, with their names. They are searched first, and
  /// new ones are added. Both tables must outlive this object.
  socket_owners(const std::map<std::string, pid_t>& processes, std::map<pid_t, std::string>& known);

  /// The name of the process that has the connection; empty: none of these.
  std::string owner_of(connection_ends connection);

private:
  std::uint64_t find_inode(connection_ends connection);
  void read_files(const std::string& name, pid_t process);
  /// Reads processes until one has the socket.
  void search(const std::string& socket);

  const std::map<std::string, pid_t>& processes_;
  std::map<pid_t, std::string>& known_;
  std::string table_;
  std::multimap<pid_t, pid_t> children_;
  std::set<pid_t> read_;
  /// The targets of their descriptors, with the process and its name.
  std::map<std::string, std::pair<pid_t, std::string>> files_;
};

} // namespace cafmq::scenario
