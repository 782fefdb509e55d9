#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace cafmq {

/// The pulls that wait in any light queue. A queue costs nothing while nobody waits in it.
template <class Pull>
class light_wait_list {
public:
  using time_point = std::chrono::steady_clock::time_point;

  std::size_t size() const { return waiting_.size(); }

  void add(std::uint64_t queue, time_point deadline, Pull pull) {
    const place where{queue, ++last_};
    waiting_.emplace(where, std::pair{deadline, std::move(pull)});
    deadlines_.emplace(deadline, where);
  }

  /// Takes out the pulls of one queue, or of all, that `is_ready`.
  template <class IsReady>
  std::vector<Pull> take_ready(std::optional<std::uint64_t> queue, IsReady is_ready) {
    std::vector<Pull> result;
    const auto end = waiting_.upper_bound({queue.value_or(UINT64_MAX), UINT64_MAX});
    for (auto next = waiting_.lower_bound({queue.value_or(0), 0}); next != end;)
      if (const auto one = next++; is_ready(one->second.second)) result.push_back(take(one->first));
    return result;
  }

  std::vector<Pull> take_due(time_point now) {
    std::vector<Pull> result;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now)
      result.push_back(take(deadlines_.begin()->second));
    return result;
  }

  time_point next_deadline() const {
    return deadlines_.empty() ? time_point::max() : deadlines_.begin()->first;
  }

private:
  using place = std::pair<std::uint64_t, std::uint64_t>; ///< the queue, and the order of arrival

  Pull take(place where) {
    auto node = waiting_.extract(where);
    deadlines_.erase({node.mapped().first, where});
    return std::move(node.mapped().second);
  }

  std::map<place, std::pair<time_point, Pull>> waiting_;
  std::set<std::pair<time_point, place>> deadlines_;
  std::uint64_t last_ = 0;
};

} // namespace cafmq
