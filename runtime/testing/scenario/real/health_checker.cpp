#include "runtime/testing/scenario/real/health_checker.hpp"

#include <arpa/inet.h>
#include <condition_variable>
#include <mutex>
#include <sys/socket.h>
#include <unistd.h>

#include "actors/support/thread_name.hpp"

namespace cafmq::scenario {

namespace {

bool answers_ready(std::uint16_t port) {
  constexpr std::string_view request = "GET /ready?exclude=controller&draining=ok "
                                       "HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  constexpr std::string_view success = "HTTP/1.1 200";
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  const timeval limit{1, 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
  const sockaddr_in address{AF_INET, htons(port), {::inet_addr(link_relay::inner_address)}, {}};
  std::string status(success.size(), ' ');
  const bool has_responded =
    ::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0
    && ::send(socket, request.data(), request.size(), MSG_NOSIGNAL) > 0
    && ::recv(socket, status.data(), status.size(), MSG_WAITALL) > 0;
  ::close(socket);
  return has_responded && status == success;
}

} // namespace

std::jthread check_health(link_relay& relay, const std::string& node, std::uint16_t console_port,
                          bool has_two_sites) {
  return std::jthread{[=, &relay](const std::stop_token& stop) {
    name_this_thread("health_check");
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any pause;
    for (bool is_up = true, was_ready = true; !stop.stop_requested();) {
      const bool is_ready = answers_ready(console_port);
      if (is_ready == was_ready) is_up = is_ready;
      was_ready = is_ready;
      relay.set_health(node, is_up);
      const std::chrono::milliseconds interval{is_ready != is_up         ? 100
                                               : has_two_sites && !is_up ? 500
                                                                         : 1'000};
      pause.wait_for(lock, stop, interval, [] { return false; });
    }
  }};
}

} // namespace cafmq::scenario
