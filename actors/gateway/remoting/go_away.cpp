#include "actors/gateway/remoting/go_away.hpp"

#include <span>
#include <utility>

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

} // namespace cafmq::gateway
