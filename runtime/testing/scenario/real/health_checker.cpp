#include "runtime/testing/scenario/real/health_checker.hpp"

#include <arpa/inet.h>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <sys/socket.h>
#include <unistd.h>

#include "actors/support/thread_name.hpp"
#include "runtime/testing/simulation/server_health.hpp"

namespace cafmq::scenario {

namespace {

using simulation::server_health;

bool answers_ready(std::uint16_t port) {
  constexpr std::string_view request = "GET /ready?exclude=controller&draining=ok "
                                       "HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
  constexpr std::string_view success = "HTTP/1.1 200";
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return false;
  const timeval limit{std::chrono::ceil<std::chrono::seconds>(server_health::check_timeout).count(),
                      0};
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

/// A probe without a result times out.
std::jthread repeat_check(bool has_two_sites, const std::function<std::optional<bool>()>& probe,
                          const std::function<void(bool is_up)>& report) {
  return std::jthread{[=](const std::stop_token& stop) {
    name_this_thread("health_check");
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any pause;
    for (server_health health{has_two_sites}; !stop.stop_requested();) {
      const auto is_ready = probe();
      if (!is_ready) pause.wait_for(lock, stop, server_health::check_timeout, [] { return false; });
      const auto interval = health.take_result(is_ready.value_or(false));
      report(health.is_up());
      pause.wait_for(lock, stop, interval, [] { return false; });
    }
  }};
}

} // namespace

std::jthread check_health(link_relay& relay, const std::string& node, std::uint16_t console_port,
                          bool has_two_sites) {
  return repeat_check(
    has_two_sites, [=] { return answers_ready(console_port); },
    [=, &relay](bool is_up) { relay.set_health(node, is_up); });
}

std::jthread check_links(link_relay& relay, const std::string& node, bool has_two_sites) {
  return repeat_check(
    has_two_sites,
    [=, &relay] { return relay.has_cut_link(node) ? std::nullopt : std::optional{true}; },
    [=, &relay](bool is_up) { relay.set_link_health(node, is_up); });
}

} // namespace cafmq::scenario
