#include "actors/gateway/overload_log.hpp"

#include <atomic>

#include "actors/support/log.hpp"

namespace cafmq::gateway {

namespace {

using overload_time = std::chrono::steady_clock::time_point;

std::atomic<overload_time>& last_overload_line() {
  static std::atomic<overload_time> time{overload_time::min()};
  return time;
}

} // namespace

bool was_overloaded(std::chrono::steady_clock::time_point now) {
  return now < last_overload_line().load() + std::chrono::minutes{1};
}

void log_overload(std::chrono::steady_clock::time_point now,
                  std::chrono::steady_clock::duration send_timeout) {
  constexpr std::chrono::seconds interval{10};
  auto last = last_overload_line().load();
  if (now < last + interval || !last_overload_line().compare_exchange_strong(last, now)) return;
  log::warn("sends-overloaded", "this node refuses sends, because more arrive than can be stored ",
            "within node.sendTimeoutMs, which is ", send_timeout / std::chrono::milliseconds{1},
            " ms");
}

} // namespace cafmq::gateway
