#include "runtime/net/link_verifier.hpp"

#include <cassert>
#include <cerrno>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "actors/support/log.hpp"
#include "actors/support/thread_name.hpp"
#include "runtime/net/shared_port.hpp"

namespace cafmq {

caf::expected<std::shared_ptr<link_verifier>> link_verifier::start(std::shared_ptr<tls_terms> terms,
                                                                   limits bounds) {
  assert(terms->cluster() != nullptr);
  std::shared_ptr<link_verifier> result{new link_verifier};
  result->terms_ = std::move(terms);
  result->limits_ = bounds;
  result->wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (result->wake_ < 0)
    return make_error(errc::io_error, std::string{"TLS cannot be served: "} + std::strerror(errno));
  result->thread_ = std::thread{&link_verifier::run, result.get()};
  return result;
}

link_verifier::~link_verifier() {
  stop();
  if (wake_ >= 0) ::close(wake_);
}

void link_verifier::verify(int socket, int peer_version, taker take) {
  const int on = 1;
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  candidate one{
    std::make_shared<tls_socket>(socket, terms_->cluster()->current(), tls_session::side::server),
    peer_of(socket), peer_version, std::move(take),
    std::chrono::steady_clock::now() + limits_.handshake_time};
  const std::lock_guard lock{mutex_};
  if (is_stopped_) return;
  arrivals_.push_back(std::move(one));
  ::eventfd_write(wake_, 1);
}

void link_verifier::stop() {
  {
    const std::lock_guard lock{mutex_};
    is_stopped_ = true;
    arrivals_.clear();
  }
  if (!thread_.joinable()) return;
  ::eventfd_write(wake_, 1);
  thread_.join();
}

void link_verifier::run() {
  name_this_thread("link_verifier");
  constexpr int tick_ms = 1'000;
  std::vector<pollfd> sockets;
  while (take_arrivals()) {
    sockets = {{wake_, POLLIN, 0}};
    for (const auto& one : pending_)
      sockets.emplace_back(one.connection->interest()).events |= POLLRDHUP;
    ::poll(sockets.data(), sockets.size(), tick_ms);
    const auto now = std::chrono::steady_clock::now();
    auto socket = sockets.begin();
    for (auto one = pending_.begin(); one != pending_.end();) {
      // A handshake is expensive, and a dialer that has waited for long may have given up.
      const bool is_late = now > one->deadline - limits_.handshake_time + std::chrono::seconds{1};
      const auto events = (++socket)->revents;
      bool stays = events == 0 || (!(is_late && (events & POLLRDHUP) != 0) && advance(*one));
      if (stays && now > one->deadline) {
        refusals_.native_refused(one->peer, "it did not finish the TLS handshake in time");
        stays = false;
      }
      one = stays ? std::next(one) : pending_.erase(one);
    }
    static_cast<void>(terms_->certificate_ends()); // notices changed files
  }
  pending_.clear();
}

/// False: the verifier has been stopped.
bool link_verifier::take_arrivals() {
  {
    const std::lock_guard lock{mutex_};
    if (is_stopped_) return false;
    eventfd_t ignored = 0;
    ::eventfd_read(wake_, &ignored);
    pending_.splice(pending_.end(), arrivals_);
  }
  for (; pending_.size() > limits_.handshakes; pending_.pop_front())
    refusals_.native_refused(pending_.front().peer, "too many TLS handshakes are unfinished");
  return true;
}

/// False: the verifier is done with it.
bool link_verifier::advance(candidate& one) {
  auto& connection = *one.connection;
  auto& session = connection.session();
  if (!connection.step()) {
    if (!session.problem().empty()) refusals_.native_refused(one.peer, session.problem());
    return false;
  }
  if (one.state == candidate::verdict::open) {
    if (!session.is_ready()) return true;
    // OpenSSL has verified the certificate; the handshake fails without one.
    const auto certificate = session.peer_certificate();
    const auto names = certificate ? names_of(*certificate) : std::vector<std::string>{};
    auto refusal = terms_->policy().refusal_with_certificate(one.peer, names);
    if (refusal.empty()) refusal = version_refusal(one.version);
    one.state = refusal.empty() ? candidate::verdict::accepted : candidate::verdict::refused;
    if (!refusal.empty())
      refusals_.native_refused(one.peer, refusal);
    else if (!terms_->policy().is_node(names))
      log::info("operator-connected", "an operator with the certificate for ",
                log::as{"certificate", names_text(names)}, " connected from ",
                log::as{"address", one.peer.host}, ":", one.peer.port);
    if (!connection.say(refusal.empty() ? std::string{link_accepted} : link_refusal(refusal)))
      return false;
  }
  if (!connection.is_flushed()) return true;
  if (one.state == candidate::verdict::accepted) one.take(std::move(one.connection));
  return false;
}

} // namespace cafmq
