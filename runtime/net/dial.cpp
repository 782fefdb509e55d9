#include "runtime/net/dial.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "runtime/net/host_resolver.hpp"

namespace cafmq {

namespace {

caf::error unreachable(const host_port& address, const std::string& reason) {
  return make_error(errc::broker_not_exist, "no server can be reached at " + address.host + ":"
                                              + std::to_string(address.port) + ": " + reason);
}

/// TCP repeats a lost SYN after 1 s, 3 s and 7 s. So that a dial succeeds soon after a partition,
/// further attempts run beside the first.
class connect_attempts {
public:
  explicit connect_attempts(const addrinfo& target) : target_(target) {}
  connect_attempts(const connect_attempts&) = delete;
  ~connect_attempts() {
    for (const auto& one : open_)
      ::close(one.fd);
  }

  /// A connected socket, or the negated error number.
  int run(std::chrono::milliseconds limit) {
    const auto deadline = std::chrono::steady_clock::now() + limit;
    for (auto left = limit; left.count() > 0; left = std::chrono::ceil<std::chrono::milliseconds>(
                                                deadline - std::chrono::steady_clock::now())) {
      if (const int failure = begin()) return -failure;
      const int ready =
        ::poll(open_.data(), open_.size(), static_cast<int>(std::min(left, interval).count()));
      if (ready < 0) return -errno;
      if (ready > 0) return finish();
    }
    return -ETIMEDOUT;
  }

private:
  static constexpr std::chrono::milliseconds interval{500};
  static constexpr std::size_t open_max = 8;

  int begin() {
    if (open_.size() == open_max) {
      ::close(open_.front().fd);
      open_.erase(open_.begin());
    }
    const int fd = ::socket(target_.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return errno;
    open_.push_back({fd, POLLOUT, 0});
    return ::connect(fd, target_.ai_addr, target_.ai_addrlen) == 0 || errno == EINPROGRESS ? 0
                                                                                           : errno;
  }

  int finish() {
    const auto done = std::ranges::find_if(open_, [](const auto& one) { return one.revents != 0; });
    int failure = 0;
    socklen_t length = sizeof failure;
    if (::getsockopt(done->fd, SOL_SOCKET, SO_ERROR, &failure, &length) != 0) return -errno;
    if (failure != 0) return -failure;
    const int fd = done->fd;
    open_.erase(done);
    return fd;
  }

  const addrinfo& target_;
  std::vector<pollfd> open_;
};

/// Null: the host is a name.
std::shared_ptr<addrinfo> numeric_target(const host_port& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found)
      != 0)
    return nullptr;
  return {found, ::freeaddrinfo};
}

resolved_host addresses_to_dial(const host_port& address) {
  if (numeric_target(address)) return {0, {address.host}};
  constexpr std::chrono::milliseconds dns_patience{200};
  // Never destroyed: an application's static client may still dial while the process exits.
  static auto* const resolver = new host_resolver{look_up_host, dns_patience};
  return resolver->resolve(address.host);
}

} // namespace

caf::expected<host_port> parse_address(std::string_view address) {
  host_port result;
  auto colon = address.rfind(':');
  auto host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  auto digits = colon == std::string_view::npos ? std::string_view{} : address.substr(colon + 1);
  auto [end, problem] = std::from_chars(digits.data(), digits.data() + digits.size(), result.port);
  if (host.empty() || digits.empty() || problem != std::errc{}
      || end != digits.data() + digits.size() || result.port == 0)
    return make_error(errc::invalid_parameter,
                      "'" + std::string{address}
                        + "' is not an address; write host:port, such as 127.0.0.1:9876");
  result.host = host;
  return result;
}

caf::expected<int> dial(const host_port& address, std::chrono::milliseconds limit) {
  const auto found = addresses_to_dial(address);
  if (found.failure != 0) return unreachable(address, ::gai_strerror(found.failure));
  int failure = ENOENT;
  for (const auto& host : found.addresses) {
    const auto candidate = numeric_target({host, address.port});
    if (!candidate) continue;
    const int result = connect_attempts{*candidate}.run(limit);
    if (result >= 0) return result;
    failure = -result;
  }
  return unreachable(address, std::strerror(failure));
}

std::string peer_ip_of(int socket) {
  sockaddr_storage storage{};
  auto* peer = reinterpret_cast<sockaddr*>(&storage);
  socklen_t length = sizeof storage;
  std::array<char, NI_MAXHOST> text{};
  if (::getpeername(socket, peer, &length) != 0
      || ::getnameinfo(peer, length, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return {};
  return text.data();
}

bool resolves_to(const host_port& address, const std::string& ip) {
  return std::ranges::count(addresses_to_dial(address).addresses, ip) > 0;
}

} // namespace cafmq
