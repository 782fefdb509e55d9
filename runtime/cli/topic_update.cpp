#include "runtime/cli/topic_update.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <string>

#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds update_interval{1};

/// Without any consumer for so long, waiting has no point. Queues that move from one consumer to
/// another are without an owner for less.
constexpr std::chrono::seconds patience{10};

std::int64_t count_of(const std::vector<unread_messages>& unread) {
  std::int64_t sum = 0;
  for (const auto& part : unread)
    sum += part.count;
  return sum;
}

/// Who has to consume how many: `48 by billing, 12 by no group yet`.
std::string by_group(const std::vector<unread_messages>& unread) {
  std::map<std::string, std::int64_t> groups;
  for (const auto& part : unread)
    groups[part.group.value] += part.count;
  std::string text;
  for (const auto& [group, count] : groups)
    text += (text.empty() ? "" : ", ") + grouped(count) + " by "
            + (group.empty() ? "no group yet" : group);
  return text;
}

} // namespace

changed_topic update_until_complete(stop_signal& stop,
                                    const std::function<changed_topic()>& update) {
  std::optional<progress_line> progress;
  std::int64_t most = 0;
  auto consumed_at = clock::now();
  while (true) {
    auto changed = update();
    if (changed.is_complete) return changed;
    const auto left = count_of(changed.unread);
    if (left > 0 && !progress) {
      std::fprintf(stderr,
                   "cafmq: waiting until the messages in the removed queues are consumed: %s\n",
                   by_group(changed.unread).c_str());
      progress.emplace("consumed", left);
    }
    most = std::max(most, left);
    if (progress) progress->update(most - left);
    const bool is_consumed = std::ranges::any_of(
      changed.unread, [](const auto& part) { return !part.owner.value.empty(); });
    if (left == 0 || is_consumed) consumed_at = clock::now();
    if (clock::now() - consumed_at > patience) {
      progress.reset();
      throw command_failed(
        exit_code::not_found,
        "no group is consuming the messages in the removed queues: " + by_group(changed.unread)
          + ". Start consumers and repeat the command, or discard the messages with --drop-unread. "
            "Until then these queues can be read, but accept no new messages.");
    }
    if (stop.wait_until(clock::now() + update_interval)) {
      progress.reset();
      throw command_failed(
        exit_code::not_found,
        "stopped; the removed queues can still be read. Repeat the command to continue.");
    }
  }
}

} // namespace cafmq::program
