#include "runtime/net/site_dial.hpp"

#include <array>
#include <caf/detail/socket_guard.hpp>
#include <poll.h>
#include <sys/socket.h>

#include "runtime/net/link_scribe.hpp"
#include "runtime/net/shared_port.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::milliseconds step_limit{3'000};

caf::expected<scribe_maker> open_clear_text(const host_port& target, const std::string& greeting) {
  const auto socket = dial(target, step_limit);
  if (!socket) return socket.error();
  const auto guard = std::make_shared<caf::detail::socket_guard>(*socket);
  // A socket that has just been opened takes these few bytes; if not, no response comes.
  const auto text = site_link_mark + greeting;
  static_cast<void>(::send(*socket, text.data(), text.size(), MSG_NOSIGNAL));
  pollfd interest{*socket, POLLIN, 0};
  if (::poll(&interest, 1, static_cast<int>(step_limit.count())) != 1)
    return mute_server(target, step_limit);
  std::array<char, 1'024> bytes{};
  const auto size = ::recv(*socket, bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (size <= 0)
    return make_error(errc::broker_not_exist,
                      "the server closed the connection" + old_server_hint());
  if (const std::string_view said{bytes.data(), static_cast<std::size_t>(size)};
      said != link_accepted)
    return refused_by(target, said);
  return scribe_maker{[guard](caf::io::network::multiplexer& backend) {
    return make_link_scribe(backend, guard->release());
  }};
}

} // namespace

site_dialer::site_dialer(const cluster_tls_config& config, const tls_terms& terms) {
  auto other = config;
  if (!config.learner_names.empty()) other.node_names = config.learner_names;
  tls_ = tls_dialing_of(other, terms);
}

caf::expected<scribe_maker> site_dialer::open(const std::string& address,
                                              const site_greeting& greeting) {
  const auto target = parse_address(address);
  if (!target) return target.error();
  if (!tls_) return open_clear_text(*target, greeting.text());
  const auto verified = dial_site(*target, step_limit, *tls_, greeting.text());
  if (verified)
    return scribe_maker{[connection = *verified](caf::io::network::multiplexer& backend) {
      return make_tls_scribe(backend, *connection);
    }};
  const auto code = code_of(verified.error());
  if (code == errc::not_supported && tls_->allows_clear_text)
    return open_clear_text(*target, greeting.text());
  if (code != errc::broker_not_exist) refusals_.dial_denied(sentence(verified.error()));
  return verified.error();
}

} // namespace cafmq
