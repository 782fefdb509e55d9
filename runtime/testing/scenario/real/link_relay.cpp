#include "runtime/testing/scenario/real/link_relay.hpp"

#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <list>
#include <map>
#include <mutex>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <optional>
#include <poll.h>
#include <random>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <vector>

#include "runtime/net/file_limit.hpp"
#include "runtime/testing/scenario/real/held_bytes.hpp"
#include "runtime/testing/scenario/real/socket_owner.hpp"

namespace cafmq::scenario {

namespace {

using steady = std::chrono::steady_clock;

/// As much as a sender's and a receiver's buffers hold; then the sender must wait.
constexpr std::size_t held_bytes_max = 4 * 1024 * 1024;
constexpr int backlog = 128;

[[noreturn]] void fail(const char* what) {
  throw std::system_error{errno, std::generic_category(), what};
}

sockaddr_in address_of(const char* host, std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  ::inet_pton(AF_INET, host, &address.sin_addr);
  return address;
}

/// 0: a free port.
int bound_socket(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) fail("no socket for a relay");
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const auto address = address_of(link_relay::outer_address, port);
  if (::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return socket;
  ::close(socket);
  fail("no port for a relay");
}

void send_at_once(int socket) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

/// `is_broken`: the other end hears that the connection broke, not that it ended.
void end(int& socket, bool is_broken) {
  if (socket < 0) return;
  const linger at_once{1, 0};
  if (is_broken) ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  ::close(socket);
  socket = -1;
}

/// One end of a connection, and what has come from it for the other end.
struct end_point {
  std::string name; ///< of the process; empty: none of the story
  int socket = -1;
  held_bytes said{};
  bool has_ended = false;   ///< it says nothing more
  bool is_broken = false;   ///< it hears nothing more either
  bool end_is_told = false; ///< to the other end
  bool is_full = false;     ///< its socket takes nothing now
};

struct connection {
  std::array<end_point, 2> ends; ///< the one that connected, then the node
  std::uint16_t node_port = 0;
  bool is_open = false; ///< the node's socket is there, though perhaps not connected yet
  bool is_over = false;
};

} // namespace

class link_relay::inside {
public:
  inside() : wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (wake_ < 0) fail("no event for a relay");
    raise_file_limit(); // each connection takes two
    thread_ = std::thread{[this] { run(); }};
  }

  ~inside() {
    {
      const std::lock_guard lock{mutex_};
      is_ending_ = true;
    }
    wake();
    thread_.join();
    for (auto& one : connections_)
      for (auto& end : one.ends)
        if (end.socket >= 0) ::close(end.socket);
    for (auto& [name, node] : nodes_) {
      end(node.listener, false);
      ::close(node.reservation);
    }
    ::close(wake_);
  }

  std::uint16_t reserve(const std::string& name) {
    const int reservation = bound_socket(0);
    sockaddr_in address{};
    socklen_t length = sizeof address;
    if (::getsockname(reservation, reinterpret_cast<sockaddr*>(&address), &length) != 0)
      fail("no port for a relay");
    const std::lock_guard lock{mutex_};
    nodes_.insert_or_assign(name, node_port{ntohs(address.sin_port), reservation});
    return ntohs(address.sin_port);
  }

  void open(const std::string& name) {
    const std::lock_guard lock{mutex_};
    auto& node = nodes_.at(name);
    if (node.listener >= 0) return;
    node.listener = bound_socket(node.port);
    if (::listen(node.listener, backlog) != 0) fail("a relay cannot listen");
    wake();
  }

  void close(const std::string& name) {
    const std::lock_guard lock{mutex_};
    end(nodes_.at(name).listener, false);
    wake();
  }

  void set_process(const std::string& name, pid_t process) {
    const std::lock_guard lock{mutex_};
    processes_[name] = process;
  }

  void apply(const step& what) {
    const std::lock_guard lock{mutex_};
    rules_.apply(what);
    wake();
  }

private:
  struct node_port {
    std::uint16_t port = 0;
    int reservation = -1; ///< never listens; so nobody else gets the port
    int listener = -1;    ///< while the node is open
  };

  void wake() const {
    const std::uint64_t one = 1;
    static_cast<void>(!::write(wake_, &one, sizeof one));
  }

  void run() {
    std::vector<pollfd> sockets;
    std::unique_lock lock{mutex_};
    while (!is_ending_) {
      accept_all();
      const auto now = steady::now();
      for (auto& one : connections_)
        carry(one, now);
      std::erase_if(connections_, [](const connection& one) { return one.is_over; });
      const auto limit = wanted(sockets, now);
      lock.unlock();
      ::poll(sockets.data(), sockets.size(), limit);
      std::uint64_t count = 0;
      static_cast<void>(!::read(wake_, &count, sizeof count));
      lock.lock();
    }
  }

  void accept_all() {
    for (const auto& [name, node] : nodes_) {
      if (node.listener < 0) continue;
      while (true) {
        sockaddr_in from{};
        socklen_t length = sizeof from;
        const int socket = ::accept4(node.listener, reinterpret_cast<sockaddr*>(&from), &length,
                                     SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (socket < 0) break;
        send_at_once(socket);
        auto& one = connections_.emplace_back();
        one.node_port = node.port;
        one.ends[0].name = owner_of({ntohs(from.sin_port), node.port}, processes_);
        one.ends[0].socket = socket;
        one.ends[1].name = name;
      }
    }
  }

  link_state link(const connection& one, int from) const {
    return rules_.between(one.ends[from].name, one.ends[1 - from].name);
  }

  void carry(connection& one, steady::time_point now) {
    for (int from : {0, 1})
      hear(one, from, now);
    if (!one.is_open) {
      // Who has given up is not connected later; a connection needs both directions.
      if (one.ends[0].has_ended)
        one.is_over = true;
      else if (!link(one, 0).is_cut && !link(one, 1).is_cut)
        connect(one);
    }
    if (one.is_open)
      for (int from : {0, 1})
        tell(one, from, now);
    if (one.ends[0].end_is_told && one.ends[1].end_is_told) one.is_over = true;
    if (!one.is_over) return;
    for (auto& side : one.ends)
      end(side.socket, side.is_broken || !one.is_open);
  }

  void connect(connection& one) const {
    auto& end = one.ends[1];
    end.socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (end.socket >= 0) send_at_once(end.socket);
    const auto address = address_of(inner_address, one.node_port);
    one.is_open =
      end.socket >= 0
      && (::connect(end.socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0
          || errno == EINPROGRESS);
    one.is_over = !one.is_open; // refused
  }

  /// Takes what an end says.
  void hear(connection& one, int from, steady::time_point now) {
    auto& end = one.ends[from];
    while (end.socket >= 0 && !end.has_ended && end.said.size() < held_bytes_max) {
      const auto count = ::read(end.socket, buffer_.data(), buffer_.size());
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
      if (count < 0 && errno == ENOTCONN) return; // still connecting
      end.has_ended = count <= 0;
      end.is_broken |= count < 0;
      if (count <= 0) return;
      const auto arrives = now + travel_time(link(one, from), [this] {
                             return std::uniform_int_distribution<std::int64_t>{0, 99}(chance_);
                           });
      end.said.add({buffer_.data(), static_cast<std::size_t>(count)}, arrives);
    }
  }

  /// Brings the other end what has arrived, and then the end.
  void tell(connection& one, int from, steady::time_point now) const {
    auto& end = one.ends[from];
    auto& other = one.ends[1 - from];
    if (end.end_is_told || link(one, from).is_cut) return;
    other.is_full = false;
    while (!other.is_broken) {
      const auto bytes = end.said.arrived(now);
      if (bytes.empty()) break;
      const auto count = ::send(other.socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      other.is_full = count < 0 && (errno == EAGAIN || errno == EINTR || errno == ENOTCONN);
      if (other.is_full) return;
      if (count < 0)
        other.has_ended = other.is_broken = true;
      else
        end.said.take(static_cast<std::size_t>(count));
    }
    if (other.is_broken) end.said.clear();
    if (!end.has_ended || !end.said.empty()) return;
    end.end_is_told = true;
    if (end.is_broken)
      one.is_over = other.is_broken = true; // both hear that it broke
    else
      ::shutdown(other.socket, SHUT_WR);
  }

  /// Fills in what to wait for; returns for how long, as poll wants it.
  int wanted(std::vector<pollfd>& sockets, steady::time_point now) const {
    sockets.assign(1, {wake_, POLLIN, 0});
    std::optional<steady::time_point> next;
    for (const auto& [name, node] : nodes_)
      if (node.listener >= 0) sockets.push_back({node.listener, POLLIN, 0});
    for (const auto& one : connections_)
      for (int i : {0, 1}) {
        const auto& end = one.ends[i];
        const auto& other = one.ends[1 - i];
        const bool hears = !end.has_ended && end.said.size() < held_bytes_max;
        const int events = (hears ? POLLIN : 0) | (end.is_full ? POLLOUT : 0);
        if (end.socket >= 0 && events != 0)
          sockets.push_back({end.socket, static_cast<short>(events), 0});
        if (!one.is_open || end.end_is_told || other.is_full || link(one, i).is_cut) continue;
        auto due = end.said.next_arrival();
        if (!due && end.has_ended) due = now;
        if (due) next = std::min(next.value_or(*due), *due);
      }
    if (!next) return -1;
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(*next - now).count();
    return static_cast<int>(std::max<std::int64_t>(wait, 0));
  }

  std::mutex mutex_;
  int wake_ = -1;
  bool is_ending_ = false;
  link_rules rules_;
  std::map<std::string, node_port> nodes_;
  std::map<std::string, pid_t> processes_;
  std::list<connection> connections_;
  std::array<char, 65'536> buffer_{};
  std::minstd_rand chance_{std::random_device{}()};
  std::thread thread_;
};

link_relay::link_relay() : inside_(std::make_unique<inside>()) {}
link_relay::~link_relay() = default;

std::uint16_t link_relay::reserve(const std::string& node) { return inside_->reserve(node); }
void link_relay::open(const std::string& node) { inside_->open(node); }
void link_relay::close(const std::string& node) { inside_->close(node); }
void link_relay::set_process(const std::string& name, pid_t process) {
  inside_->set_process(name, process);
}
void link_relay::apply(const step& what) { inside_->apply(what); }

} // namespace cafmq::scenario
