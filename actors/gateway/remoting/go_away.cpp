#include "actors/gateway/remoting/go_away.hpp"

#include <span>
#include <utility>

#include "actors/gateway/remoting/request_route.hpp"
#include "actors/rules/proxy_drain_request.hpp"

namespace cafmq::gateway {

bool takes_go_away(const remoting::command& request) {
  // RocketMQ 5.3.1. Apache's servers also send GO_AWAY only to later versions.
  constexpr std::int32_t last_version_without = 475;
  return request.version > last_version_without && !request.is_from_cafmq && !request.is_oneway();
}

void append_go_away(std::vector<char>& frames, const remoting::answer_slip& to) {
  constexpr remoting::response_code go_away{1500};
  remoting::append_answer(frames, to, {go_away, "the proxy is stopping; connect again"});
}

bool proxy_drain::renew(time_point now) {
  until_ = now + proxy_drain_lease;
  return has_senders_.exchange(false);
}

std::vector<char> proxy_drain::redirect(tunnel_input& input, time_point opened, time_point now) {
  if (now >= until_.load()) return {};
  // The balancer can choose the same proxy again, and a second GO_AWAY would fail the send.
  constexpr std::chrono::seconds java_send_timeout{3};
  // A repeated send may be stored already, and only here is it deduplicated.
  const bool may_redirect = now - opened >= java_send_timeout && !input.is_repeated;
  remoting::command_reader reader;
  std::vector<char> kept, responses;
  std::span<const char> rest{input.frames};
  while (!rest.empty()) {
    const auto request = reader.read(rest);
    if (!request) break; // the session reports it
    const bool is_movable =
      !request->is_answer() && takes_go_away(*request)
      && repetition_of(remoting::request_code{request->code}) == repetition::deduplicated;
    if (is_movable) has_senders_ = true;
    if (is_movable && may_redirect)
      append_go_away(responses, {request->format, request->opaque});
    else
      kept.insert(kept.end(), request->frame.begin(), request->frame.end());
    rest = rest.subspan(request->frame_bytes);
  }
  kept.insert(kept.end(), rest.begin(), rest.end());
  input.frames = std::move(kept);
  return responses;
}

} // namespace cafmq::gateway
