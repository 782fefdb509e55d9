#include "runtime/testing/scenario/real/link_relay.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <list>
#include <map>
#include <mutex>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <vector>

#include "actors/support/thread_name.hpp"
#include "runtime/net/file_limit.hpp"
#include "runtime/testing/scenario/real/event_line.hpp"
#include "runtime/testing/scenario/real/held_bytes.hpp"
#include "runtime/testing/scenario/real/socket_owner.hpp"
#include "runtime/testing/scenario/traffic/traffic_capture.hpp"

namespace cafmq::scenario {

namespace {

using steady = std::chrono::steady_clock;

/// As much as a sender's and a receiver's buffers hold; then the sender must wait.
constexpr std::size_t held_bytes_max = 4 * 1024 * 1024;
/// In the key of an epoll event, above a listener's port. The key of a connection's end is twice
/// its number plus its index, and 0 is the wake-up.
constexpr std::uint64_t listener_key = std::uint64_t{1} << 63U;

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

/// A port cannot be bound while somebody listens at it. A connection would show in the node's log.
bool has_listener(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1; // so that the node can bind it meanwhile
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const auto address = address_of(link_relay::inner_address, port);
  const bool is_taken =
    ::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0;
  ::close(socket);
  return is_taken;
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
  bool is_readable = true;
  std::uint32_t watched = 0; ///< its events in the epoll set

  bool has_work() const { return !end_is_told && (has_ended || !said.empty()); }
};

struct relay_port {
  std::vector<link_relay::server> servers;             ///< its node, or those of a load balancer
  std::optional<std::chrono::milliseconds> patience{}; ///< only a load balancer has it
  std::uint16_t number = 0;
  int reservation = -1; ///< never listens; so nobody else gets the port
  int listener = -1;    ///< while the node is open
  std::size_t turn = 0;
  bool awaits_node = false; ///< which has started, and does not listen yet
};

struct connection {
  std::array<end_point, 2> ends; ///< the one that connected, then the node
  relay_port* dialed = nullptr;
  std::uint64_t number = 0;
  std::uint16_t client_port = 0;
  std::uint16_t node_port = 0; ///< 0: no server is chosen yet
  steady::time_point accepted = steady::now();
  std::optional<steady::time_point> due{}; ///< its entry among the timers
  bool is_open = false; ///< the node's socket is there, though perhaps not connected yet
  bool is_over = false;
};

} // namespace

class link_relay::inside {
public:
  inside()
      : wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)), epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
    if (wake_ < 0 || epoll_ < 0) fail("no event for a relay");
    watch(EPOLL_CTL_ADD, wake_, EPOLLIN, 0);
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
    for (auto& [number, one] : connections_)
      for (auto& end : one.ends)
        if (end.socket >= 0) ::close(end.socket);
    for (auto& port : ports_) {
      end(port.listener, false);
      ::close(port.reservation);
    }
    ::close(wake_);
    ::close(epoll_);
  }

  std::uint16_t reserve(relay_port port) {
    port.reservation = bound_socket(0);
    sockaddr_in address{};
    socklen_t length = sizeof address;
    if (::getsockname(port.reservation, reinterpret_cast<sockaddr*>(&address), &length) != 0)
      fail("no port for a relay");
    port.number = ntohs(address.sin_port);
    const std::lock_guard lock{mutex_};
    auto& added = ports_.emplace_back(std::move(port));
    if (added.patience)
      listen(added);
    else
      added.servers.front().port = added.number;
    return added.number;
  }

  void set_open(const std::string& name, bool is_open) {
    const std::lock_guard lock{mutex_};
    for (auto& port : ports_)
      if (!port.patience && port.servers.front().node == name) {
        port.awaits_node = is_open && port.listener < 0;
        if (!is_open) end(port.listener, false);
      }
    follow_starting_nodes();
    wake();
  }

  void set_health(const std::string& name, bool is_up) {
    const std::lock_guard lock{mutex_};
    with_current_cuts(name).is_up = is_up;
    close_unhealthy(name);
  }

  bool has_cut_link(const std::string& name) {
    const std::lock_guard lock{mutex_};
    return !cut_clients_of(name).empty();
  }

  void set_link_health(const std::string& name, bool is_up) {
    const std::lock_guard lock{mutex_};
    for (auto& [client, is_up_for_it] : with_current_cuts(name).cut_clients)
      is_up_for_it = is_up_for_it && is_up;
    close_unhealthy(name);
  }

  void set_process(const std::string& name, pid_t process) {
    const std::lock_guard lock{mutex_};
    processes_[name] = process;
    connected_.erase(process);
  }

  void record(traffic_capture& to) {
    const std::lock_guard lock{mutex_};
    capture_ = &to;
  }

  void apply(const step& what) {
    const std::lock_guard lock{mutex_};
    rules_.apply(what);
    if (what.who.size() < 2) return resume_all();
    for (const auto& name : what.who)
      if (auto stalled = stalled_.extract(name)) touched_.merge(stalled.mapped());
    wake();
  }

private:
  struct node_state {
    bool is_up = true;
    /// Whether it is up for each client whose link was cut at the last health check.
    std::map<std::string, bool> cut_clients;

    bool is_up_for(const std::string& client) const {
      const auto cut = cut_clients.find(client);
      return cut == cut_clients.end() ? is_up : cut->second;
    }
  };

  std::set<std::string> cut_clients_of(const std::string& name) const {
    std::set<std::string> clients;
    for (const auto& [client, process] : processes_)
      if (rules_.between(client, name).is_cut || rules_.between(name, client).is_cut)
        clients.insert(client);
    return clients;
  }

  /// No response to a check crosses a cut link, so its client keeps what it knew before.
  node_state& with_current_cuts(const std::string& name) {
    auto& node = nodes_[name];
    std::map<std::string, bool> cut;
    for (const auto& client : cut_clients_of(name))
      cut[client] = node.is_up_for(client);
    node.cut_clients = std::move(cut);
    return node;
  }

  void close_unhealthy(const std::string& name) {
    find_owners(); // a link may have been cut just now
    const auto& node = nodes_[name];
    for (auto& [number, one] : connections_)
      if (one.dialed->patience && one.ends[1].name == name && !node.is_up_for(one.ends[0].name)) {
        one.is_over = true;
        touched_.insert(number);
      }
    resume_all();
  }

  void resume_all() {
    for (auto& [name, numbers] : std::exchange(stalled_, {}))
      touched_.merge(numbers);
    wake();
  }

  void watch(int operation, int socket, std::uint32_t events, std::uint64_t key) const {
    epoll_event wanted{events, {.u64 = key}};
    ::epoll_ctl(epoll_, operation, socket, &wanted);
  }

  void listen(relay_port& port) {
    if (port.listener >= 0) return;
    port.listener = bound_socket(port.number);
    if (::listen(port.listener, SOMAXCONN) != 0) fail("a relay cannot listen");
    watch(EPOLL_CTL_ADD, port.listener, EPOLLIN, listener_key | port.number);
    resume_all();
  }

  /// A node that is starting must refuse connections, not take and close them.
  void follow_starting_nodes() {
    next_probe_ = steady::now() + std::chrono::milliseconds{5};
    for (auto& port : ports_)
      if (port.awaits_node && has_listener(port.number)) {
        port.awaits_node = false;
        listen(port);
      }
  }

  void wake() const {
    const std::uint64_t one = 1;
    static_cast<void>(!::write(wake_, &one, sizeof one));
  }

  /// A round visits only the connections that have an event, a timer or a changed link.
  void run() {
    name_this_thread("relay");
    std::array<epoll_event, 256> events{};
    std::unique_lock lock{mutex_};
    while (!is_ending_) {
      find_owners();
      const auto now = steady::now();
      if (now >= next_probe_) follow_starting_nodes();
      for (auto timer = timers_.begin(); timer != timers_.end() && timer->first <= now; ++timer)
        touched_.insert(timer->second);
      for (const auto number : std::exchange(touched_, {}))
        visit(number, now);
      const auto limit = longest_wait(now);
      lock.unlock();
      const auto count = ::epoll_wait(epoll_, events.data(), events.size(), limit);
      lock.lock();
      for (const auto& one : std::span{events}.first(std::max(count, 0)))
        take_event(one.data.u64);
    }
  }

  void take_event(std::uint64_t key) {
    if (key == 0) {
      std::uint64_t count = 0;
      static_cast<void>(!::read(wake_, &count, sizeof count));
    } else if ((key & listener_key) != 0) {
      accept_all(*std::ranges::find(ports_, key - listener_key, &relay_port::number));
    } else if (const auto found = connections_.find(key / 2); found != connections_.end()) {
      found->second.ends[key % 2].is_readable = true;
      touched_.insert(found->first);
    }
  }

  void visit(std::uint64_t number, steady::time_point now) {
    const auto found = connections_.find(number);
    if (found == connections_.end()) return;
    auto& one = found->second;
    if (const auto due = std::exchange(one.due, {})) timers_.erase({*due, number});
    if (const auto stalled = stalled_.find(one.ends[0].name); stalled != stalled_.end())
      stalled->second.erase(number);
    carry(one, now);
    if (!one.is_over) return await_next(one, now);
    unnamed_.erase(number);
    connections_.erase(found);
  }

  void accept_all(relay_port& port) {
    while (true) {
      sockaddr_in from{};
      socklen_t length = sizeof from;
      const int socket = ::accept4(port.listener, reinterpret_cast<sockaddr*>(&from), &length,
                                   SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (socket < 0) return;
      send_at_once(socket);
      auto& one = connections_[++accepted_];
      one.dialed = &port;
      one.number = accepted_;
      unnamed_.insert(one.number);
      touched_.insert(one.number);
      one.client_port = ntohs(from.sin_port);
      one.ends[0].socket = socket;
    }
  }

  /// That takes milliseconds, so it is done only while links differ or programs are recorded.
  void find_owners() {
    if ((rules_.is_uniform() && capture_ == nullptr) || unnamed_.empty()) return;
    socket_owners owners{processes_, connected_};
    for (const auto number : std::exchange(unnamed_, {})) {
      auto& one = connections_.at(number);
      one.ends[0].name = owners.owner_of({one.client_port, one.dialed->number});
    }
    if (auto stalled = stalled_.extract("")) touched_.merge(stalled.mapped()); // to be filed anew
  }

  void choose_server(connection& one, steady::time_point now) {
    auto& port = *one.dialed;
    for (auto left = port.servers.size(); left > 0; --left) {
      const auto& next = port.servers[port.turn++ % port.servers.size()];
      const bool listens = std::ranges::find(ports_, next.port, &relay_port::number)->listener >= 0;
      if (port.patience && (!listens || !nodes_[next.node].is_up_for(one.ends[0].name))) continue;
      one.ends[1].name = next.node;
      one.node_port = next.port;
      return;
    }
    one.is_over = now >= one.accepted + *port.patience;
  }

  link_state link(const connection& one, int from) const {
    return rules_.between(one.ends[from].name, one.ends[1 - from].name);
  }

  /// A program that has closed its socket gets nothing any more.
  void note(const connection& one, captured_bytes::kind what, std::string_view bytes = {}) const {
    if (capture_ != nullptr && !one.ends[0].has_ended && capture_->includes(one.ends[0].name))
      capture_->write(
        {monotonic_now(), one.number, what, one.ends[0].name, one.ends[1].name, bytes});
  }

  void carry(connection& one, steady::time_point now) {
    if (one.node_port == 0) choose_server(one, now);
    for (int from : {0, 1})
      hear(one, from, now);
    if (!one.is_open && !one.is_over) {
      // Who has given up is not connected later; a connection needs both directions.
      if (one.ends[0].has_ended)
        one.is_over = true;
      else if (one.node_port != 0 && !link(one, 0).is_cut && !link(one, 1).is_cut)
        connect(one);
    }
    if (one.is_open)
      for (int from : {0, 1})
        tell(one, from, now);
    if (one.ends[0].end_is_told && one.ends[1].end_is_told) one.is_over = true;
    if (!one.is_over) return;
    if (!one.ends[1].end_is_told) note(one, captured_bytes::kind::disconnected);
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
    while (end.is_readable && end.socket >= 0 && !end.has_ended
           && end.said.size() < held_bytes_max) {
      const auto count = ::read(end.socket, buffer_.data(), buffer_.size());
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
      if (count < 0 && errno == ENOTCONN) return; // still connecting
      end.has_ended = count <= 0;
      end.is_broken |= count < 0;
      if (count <= 0) return;
      const auto arrives = now + travel_time(link(one, from), [this] {
                             return std::uniform_int_distribution<std::int64_t>{0, 99}(chance_);
                           });
      const std::string_view bytes{buffer_.data(), static_cast<std::size_t>(count)};
      end.said.add(bytes, arrives);
      if (from == 0) note(one, captured_bytes::kind::from_program, bytes);
    }
  }

  /// Brings the other end what has arrived, and then the end.
  void tell(connection& one, int from, steady::time_point now) const {
    auto& end = one.ends[from];
    auto& other = one.ends[1 - from];
    other.is_full = false;
    if (!end.has_work() || link(one, from).is_cut) return;
    while (!other.is_broken) {
      const auto bytes = end.said.arrived(now);
      if (bytes.empty()) break;
      const auto count = ::send(other.socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      other.is_full = count < 0 && (errno == EAGAIN || errno == EINTR || errno == ENOTCONN);
      if (other.is_full) return;
      if (count < 0) {
        other.has_ended = other.is_broken = true;
        break;
      }
      const auto told = bytes.substr(0, static_cast<std::size_t>(count));
      if (from == 1) note(one, captured_bytes::kind::to_program, told);
      end.said.take(told.size());
    }
    if (other.is_broken) end.said.clear();
    if (!end.has_ended || !end.said.empty()) return;
    end.end_is_told = true;
    if (from == 1) note(one, captured_bytes::kind::disconnected);
    if (end.is_broken)
      one.is_over = other.is_broken = true; // both hear that it broke
    else
      ::shutdown(other.socket, SHUT_WR);
  }

  /// Files the connection under whatever lets it go on: its sockets, a time, or another step.
  void await_next(connection& one, steady::time_point now) {
    bool is_stalled = !one.is_open;
    if (one.node_port == 0) one.due = one.accepted + *one.dialed->patience;
    for (int i : {0, 1}) {
      auto& end = one.ends[i];
      const bool hears = !end.has_ended && end.said.size() < held_bytes_max;
      const std::uint32_t events = (hears ? EPOLLIN : 0U) | (end.is_full ? EPOLLOUT : 0U);
      if (end.socket >= 0 && events != end.watched) {
        const int change = events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
        watch(end.watched == 0 ? EPOLL_CTL_ADD : change, end.socket, events, 2 * one.number + i);
        end.watched = events;
      }
      end.is_readable = false;
      if (!one.is_open || !end.has_work() || one.ends[1 - i].is_full) continue;
      const auto due = end.said.next_arrival().value_or(now);
      if (link(one, i).is_cut)
        is_stalled = true;
      else
        one.due = std::min(one.due.value_or(due), due);
    }
    if (one.due) timers_.emplace(*one.due, one.number);
    if (is_stalled) stalled_[one.ends[0].name].insert(one.number);
  }

  /// In milliseconds, as epoll wants it.
  int longest_wait(steady::time_point now) const {
    auto next = timers_.empty() ? steady::time_point::max() : timers_.begin()->first;
    if (std::ranges::any_of(ports_, &relay_port::awaits_node)) next = std::min(next, next_probe_);
    if (next == steady::time_point::max()) return -1;
    const auto wait = std::chrono::ceil<std::chrono::milliseconds>(next - now).count();
    return static_cast<int>(std::clamp<std::int64_t>(wait, 0, INT32_MAX));
  }

  std::mutex mutex_;
  int wake_ = -1;
  int epoll_ = -1;
  bool is_ending_ = false;
  link_rules rules_;
  steady::time_point next_probe_;
  std::list<relay_port> ports_;
  std::map<std::string, node_state> nodes_;
  std::map<std::string, pid_t> processes_;
  std::map<pid_t, std::string> connected_;          ///< for `socket_owners`
  std::map<std::uint64_t, connection> connections_; ///< by number, as in the following sets
  std::set<std::uint64_t> touched_;                 ///< for the next round
  std::set<std::uint64_t> unnamed_; ///< the name of the first end was not looked up yet
  std::set<std::pair<steady::time_point, std::uint64_t>> timers_;
  /// They wait for a cut link or for a server. By the name of the first end.
  std::map<std::string, std::set<std::uint64_t>> stalled_;
  std::uint64_t accepted_ = 0;
  traffic_capture* capture_ = nullptr;
  std::array<char, 65'536> buffer_{};
  std::minstd_rand chance_{std::random_device{}()};
  std::thread thread_;
};

link_relay::link_relay() : inside_(std::make_unique<inside>()) {}
link_relay::~link_relay() = default;

std::uint16_t link_relay::reserve(const std::string& node) {
  return inside_->reserve({{server{node}}});
}
std::uint16_t link_relay::balance(const std::vector<server>& servers,
                                  std::chrono::milliseconds patience) {
  return inside_->reserve({servers, patience});
}
void link_relay::set_health(const std::string& node, bool is_up) {
  inside_->set_health(node, is_up);
}
bool link_relay::has_cut_link(const std::string& node) { return inside_->has_cut_link(node); }
void link_relay::set_link_health(const std::string& node, bool is_up) {
  inside_->set_link_health(node, is_up);
}
void link_relay::open(const std::string& node) { inside_->set_open(node, true); }
void link_relay::close(const std::string& node) { inside_->set_open(node, false); }
void link_relay::set_process(const std::string& name, pid_t process) {
  inside_->set_process(name, process);
}
void link_relay::record(traffic_capture& to) { inside_->record(to); }
void link_relay::apply(const step& what) { inside_->apply(what); }

} // namespace cafmq::scenario
