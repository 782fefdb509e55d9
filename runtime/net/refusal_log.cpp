#include "runtime/net/refusal_log.hpp"

#include <utility>

#include "actors/support/log.hpp"

namespace cafmq {

void refusal_log::native_refused(const peer_address& peer, const std::string& reason) {
  if (const auto text =
        admit(peer.host, "a native connection from " + peer.host + " was refused: " + reason,
              std::chrono::steady_clock::now()))
    log::warn("native-link-refused", *text, log::about(log::as{"address", peer.host}));
}

void refusal_log::client_refused(const peer_address& peer, const std::string& reason) {
  if (const auto text =
        admit(peer.host, "a client connection from " + peer.host + " was refused: " + reason,
              std::chrono::steady_clock::now()))
    log::warn("client-connection-refused", *text, log::about(log::as{"address", peer.host}));
}

void refusal_log::dial_denied(const std::string& problem) {
  if (const auto text = admit("", problem, std::chrono::steady_clock::now()))
    log::warn("connection-denied", *text);
}

std::optional<std::string> refusal_log::admit(const std::string& host, const std::string& text,
                                              time_point now) {
  const std::lock_guard lock{mutex_};
  left_out_ += limit_.advance(now);
  if (!limit_.admit(host, text)) return std::nullopt;
  const auto count = std::exchange(left_out_, 0);
  return count == 0 ? text : text + " (" + std::to_string(count) + " more were not logged)";
}

} // namespace cafmq
