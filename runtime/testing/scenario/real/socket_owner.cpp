#include "runtime/testing/scenario/real/socket_owner.hpp"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <unistd.h>
#include <utility>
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

socket_owners::socket_owners(const std::map<std::string, pid_t>& processes)
    : processes_(processes) {
  for (const auto* path : {"/proc/net/tcp", "/proc/net/tcp6"}) { // Java dials with IPv6 sockets
    std::string text;
    std::getline(std::ifstream{path}, text, '\0');
    table_ += text;
  }
  for (const auto& [name, process] : processes)
    add(name, process);
}

void socket_owners::add(const std::string& name, pid_t process) {
  std::error_code problem; // the process may end meanwhile
  const auto folder = "/proc/" + std::to_string(process) + "/fd";
  for (auto i = std::filesystem::directory_iterator{folder, problem};
       !problem && i != std::filesystem::directory_iterator{}; i.increment(problem)) {
    std::error_code closed;
    names_.try_emplace(std::filesystem::read_symlink(i->path(), closed), name);
  }
}

std::string socket_owners::owner_of(connection_ends connection) {
  const auto inode = inode_of(table_, connection);
  if (inode == 0) return {};
  const auto socket = "socket:[" + std::to_string(inode) + "]";
  if (!names_.contains(socket)) add("", ::getpid());
  if (!names_.contains(socket) && !std::exchange(has_descendants_, true))
    for (const auto children = child_table(); const auto& [name, process] : processes_)
      for (const auto descendant : descendants_of(process, children))
        add(name, descendant);
  return names_[socket];
}

} // namespace cafmq::scenario
