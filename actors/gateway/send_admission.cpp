#include "actors/gateway/send_admission.hpp"

#include <algorithm>
#include <cassert>
#include <functional>

#include "actors/gateway/overload_log.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

/// A send can wait that long in the socket and again at the broker, and several times as long
/// before an overload is recognized.
send_admission::duration send_admission::target() const { return timeout_ / 6; }

void send_admission::note_input(time_point now, duration backlog) {
  input_at_ = now;
  backlog_ = backlog;
  if (backlog > target()) stale_at_ = now;
}

bool send_admission::is_saturated(time_point now) {
  const bool refuses_all = !windows_.empty() && std::ranges::all_of(windows_, [&](auto& one) {
    return refuses(one.second, now);
  });
  if (refuses_all) log_overload(now, timeout_);
  return refuses_all;
}

bool send_admission::refuses(window& sends, time_point now) const {
  collect(sends, now);
  if (backlog_ > target()) return true;
  // Without a limit, the socket would fill again as soon as refusals have emptied it.
  const bool was_stale = now < stale_at_ + timeout_;
  if (!was_stale && now >= sends.limited_until) return false;
  // Far fewer than a gRPC client's streams, so that its waiting calls arrive and are refused.
  constexpr std::size_t stale_open_max = 256;
  const auto limit = was_stale ? std::min(sends.open_max / 2, stale_open_max) : sends.open_max;
  if (sends.open < std::max(open_sends_min, limit)) return false;
  sends.limited_until = now + timeout_;
  return true;
}

send_admission::permit send_admission::admit(std::string_view broker, time_point now) {
  assert(is_on());
  constexpr int cohorts_per_target = 32;
  auto& sends = window_of(broker);
  if (refuses(sends, now)) {
    log_overload(now, timeout_);
    return nullptr;
  }
  permit result;
  if (!sends.cohorts.empty() && now - sends.cohorts.back().admitted < target() / cohorts_per_target)
    result = sends.cohorts.back().shared.lock();
  if (!result) {
    result = std::make_shared<char>();
    sends.cohorts.push_back({result, now, 0, sends.open});
  }
  ++sends.cohorts.back().count;
  ++sends.open;
  return result;
}

/// The names come from the client, so those beyond a limit share a window.
send_admission::window& send_admission::window_of(std::string_view broker) {
  constexpr std::size_t windows_max = 128;
  const auto key = std::hash<std::string_view>{}(broker);
  return windows_[windows_.size() < windows_max || windows_.contains(key) ? key : 0];
}

/// Responses are noticed only at the next send. Under overload that follows at once.
void send_admission::collect(window& sends, time_point now) const {
  auto& cohorts = sends.cohorts;
  for (; !cohorts.empty() && cohorts.front().shared.expired(); cohorts.pop_front()) {
    const auto& done = cohorts.front();
    const auto latency = now - done.admitted + std::chrono::microseconds{1};
    sends.open -= done.count;
    // Little's law: all that was open with it has completed within its latency.
    const auto completed = static_cast<duration::rep>(done.ahead + done.count);
    sends.open_max = open_sends_min + static_cast<std::size_t>(target() * completed / latency);
    // A queue that grows fast is too long well before its first late response.
    const bool is_late =
      latency > target() || (latency > target() / 4 && sends.open > sends.open_max);
    // With nothing left open, the client may merely have paused.
    if (!is_late || sends.open == 0)
      sends.late_since.reset();
    else if (!sends.late_since)
      sends.late_since = now;
    else if (now - *sends.late_since >= target())
      sends.limited_until = now + timeout_;
  }
  // Sends that overtake an unanswered one are no backlog.
  for (; !cohorts.empty() && cohorts.back().shared.expired(); cohorts.pop_back())
    sends.open -= cohorts.back().count;
}

const caf::error& overload_error() {
  static const auto error =
    make_error(errc::system_busy, "overloaded (node.sendTimeoutMs); not stored, try again");
  return error;
}

} // namespace cafmq::gateway
