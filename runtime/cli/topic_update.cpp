#include "runtime/cli/topic_update.hpp"

#include <algorithm>
#include <cstdio>

#include "runtime/admin/changes/topic_plans.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

std::string removal_progress::wait(const std::vector<unread_messages>& unread) {
  // Without any consumer for so long, waiting has no point. Queues that move from one consumer to
  // another are without an owner for less.
  constexpr std::chrono::seconds patience{10};
  std::int64_t left = 0;
  for (const auto& part : unread)
    left += part.count;
  if (left > 0 && !progress_) {
    std::fprintf(stderr,
                 "cafmq: waiting until the messages in the removed queues are consumed: %s\n",
                 printable_line(unread_by_group(unread)).c_str());
    progress_.emplace("consumed", left);
  }
  most_ = std::max(most_, left);
  if (progress_) progress_->update(most_ - left);
  const auto now = std::chrono::steady_clock::now();
  const bool is_consumed =
    std::ranges::any_of(unread, [](const auto& part) { return !part.owner.value.empty(); });
  if (left == 0 || is_consumed || !consumed_at_) consumed_at_ = now;
  if (now - *consumed_at_ > patience)
    return "no group is consuming the messages in the removed queues: " + unread_by_group(unread)
           + ". Start consumers and repeat the command, or discard the messages with "
             "--drop-unread. Until then these queues can be read, but accept no new messages.";
  if (stop_.wait_until(now + administration::queue_removal_interval))
    return "stopped; the removed queues can still be read. Repeat the command to continue.";
  return {};
}

} // namespace cafmq::program
