#include "runtime/testing/scenario/real/socket_owner.hpp"

#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <ranges>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "runtime/testing/scenario/real/process_tree.hpp"

namespace cafmq::scenario {

namespace {

/// The words of a line, up to `count_max`.
std::vector<std::string_view> words_of(std::string_view line, std::size_t count_max) {
  std::vector<std::string_view> words;
  while (words.size() < count_max) {
    const auto begin = line.find_first_not_of(' ');
    if (begin == std::string_view::npos) break;
    line.remove_prefix(begin);
    const auto end = std::min(line.find(' '), line.size());
    words.push_back(line.substr(0, end));
    line.remove_prefix(end);
  }
  return words;
}

/// The port in `0100007F:1F90`; 0: there is none.
std::uint16_t port_of(std::string_view address) {
  std::uint16_t port = 0;
  const auto digits = address.substr(std::min(address.find(':'), address.size() - 1) + 1);
  std::from_chars(digits.data(), digits.data() + digits.size(), port, 16);
  return port;
}

/// Takes a hundredth of the time of reading /proc/net/tcp. 0: the kernel does not tell.
std::uint64_t inode_by_netlink(connection_ends connection) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{{sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0},
            {AF_INET,
             IPPROTO_TCP,
             0,
             0,
             ~0U,
             {htons(connection.own_port),
              htons(connection.other_port),
              {htonl(INADDR_LOOPBACK)},
              {htonl(INADDR_LOOPBACK)},
              0,
              {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}}};
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } response{};
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0) return 0;
  const bool has_responded = ::send(kernel, &request, sizeof request, 0) > 0
                             && ::recv(kernel, &response, sizeof response, MSG_DONTWAIT) > 0;
  ::close(kernel);
  return has_responded && response.header.nlmsg_type == SOCK_DIAG_BY_FAMILY
           ? response.body.idiag_inode
           : 0;
}

} // namespace

std::uint64_t inode_of(std::string_view table, connection_ends connection) {
  constexpr std::size_t own = 1, other = 2, inode = 9; // columns
  while (!table.empty()) {
    const auto end = std::min(table.find('\n'), table.size());
    const auto words = words_of(table.substr(0, end), inode + 1);
    table.remove_prefix(std::min(end + 1, table.size()));
    if (words.size() <= inode || port_of(words[own]) != connection.own_port
        || port_of(words[other]) != connection.other_port)
      continue;
    std::uint64_t number = 0;
    std::from_chars(words[inode].data(), words[inode].data() + words[inode].size(), number);
    if (number != 0) return number; // else it is a closed connection with the same ports
  }
  return 0;
}

std::uint64_t socket_owners::find_inode(connection_ends connection) {
  if (const auto inode = inode_by_netlink(connection); inode != 0) return inode;
  if (table_.empty())
    for (const auto* path : {"/proc/net/tcp", "/proc/net/tcp6"}) { // Java dials with IPv6 sockets
      std::string text;
      std::getline(std::ifstream{path}, text, '\0');
      table_ += text;
    }
  return inode_of(table_, connection);
}

socket_owners::socket_owners(const std::map<std::string, pid_t>& processes,
                             std::map<pid_t, std::string>& known)
    : processes_(processes), known_(known) {
  std::erase_if(known_, [](const auto& one) { return ::kill(one.first, 0) != 0; });
}

void socket_owners::read_files(const std::string& name, pid_t process) {
  if (!read_.insert(process).second) return;
  std::error_code problem; // the process may end meanwhile
  for (std::filesystem::directory_iterator i{"/proc/" + std::to_string(process) + "/fd", problem};
       !problem && i != std::filesystem::directory_iterator{}; i.increment(problem)) {
    std::error_code closed;
    files_.try_emplace(std::filesystem::read_symlink(i->path(), closed), process, name);
  }
}

void socket_owners::search(const std::string& socket) {
  const auto has_socket = [&](const std::string& name, pid_t process) {
    read_files(name, process);
    return files_.contains(socket);
  };
  for (const auto& [process, name] : known_ | std::views::reverse) // programs start last
    if (has_socket(name, process)) return;
  for (const auto& [name, process] : processes_)
    if (has_socket(name, process)) return;
  if (has_socket("", ::getpid())) return;
  if (children_.empty()) children_ = child_table();
  for (const auto& [name, process] : processes_)
    for (const auto descendant : descendants_of(process, children_))
      if (has_socket(name, descendant)) return;
}

std::string socket_owners::owner_of(connection_ends connection) {
  const auto inode = find_inode(connection);
  if (inode == 0) return {};
  const auto socket = "socket:[" + std::to_string(inode) + "]";
  if (!files_.contains(socket)) search(socket);
  const auto found = files_.find(socket);
  return found == files_.end() ? "" : known_.insert(found->second).first->second;
}

} // namespace cafmq::scenario
