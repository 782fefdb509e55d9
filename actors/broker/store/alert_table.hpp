#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "messages/admin.hpp"

namespace cafmq {

/// For a sum of drops, whose earlier ones may concern another topic or group.
inline std::string text_of_drops(const std::string& earlier, const std::string& last) {
  const std::string several = "the sum of several cases, of which the last was: ";
  return earlier.empty() || earlier == last || last.starts_with(several) ? last : several + last;
}

/// The stalls of a store, and the messages that it has dropped since the day before its start.
class alert_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  /// How long a drop counts as a problem.
  static constexpr std::chrono::hours drop_shown_for{24};

  /// Takes the result of a search, and returns the stalls that begin now. An overdue delivery must
  /// be found twice, because a master that starts has not delivered anything yet.
  std::vector<store_alert> set_stalls(std::vector<store_alert> found) {
    const auto has = [](const auto& all, const store_alert& one) {
      return std::ranges::count(all, one.kind, &store_alert::kind) > 0;
    };
    const auto former = std::exchange(last_found_, found);
    std::erase_if(found, [&](const store_alert& one) {
      return one.kind <= store_alert::overdue_delays && !has(former, one);
    });
    const auto shown = std::exchange(stalls_, found);
    std::erase_if(found, [&](const store_alert& one) { return has(shown, one); });
    return found;
  }

  void add_drop(store_alert dropped, time_point now) {
    auto& [sum, last] = drops_[dropped.kind];
    dropped.messages += sum.messages;
    dropped.sentence = text_of_drops(sum.sentence, dropped.sentence);
    sum = std::move(dropped);
    last = now;
  }

  /// An old drop has no sentence.
  std::vector<store_alert> all(time_point now) const {
    auto result = stalls_;
    for (const auto& [kind, drop] : drops_) {
      auto& one = result.emplace_back(drop.first);
      one.sentence = now - drop.second < drop_shown_for
                       ? std::to_string(one.messages) + " dropped: " + one.sentence
                       : std::string{};
    }
    return result;
  }

private:
  std::vector<store_alert> last_found_, stalls_;
  std::map<store_alert::type, std::pair<store_alert, time_point>> drops_;
};

} // namespace cafmq
