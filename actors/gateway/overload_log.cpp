#include "actors/gateway/overload_log.hpp"

#include <atomic>

#include "actors/support/log.hpp"

namespace cafmq::gateway {

void log_overload(std::chrono::steady_clock::time_point now,
                  std::chrono::steady_clock::duration send_timeout) {
  constexpr std::chrono::seconds interval{10};
  static std::atomic<std::chrono::steady_clock::time_point> next_line{};
  auto due = next_line.load();
  if (now < due || !next_line.compare_exchange_strong(due, now + interval)) return;
  log::warn("sends-overloaded", "this node refuses sends, because more arrive than can be stored ",
            "within node.sendTimeoutMs, which is ", send_timeout / std::chrono::milliseconds{1},
            " ms");
}

} // namespace cafmq::gateway
