#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// The producer groups that each client has lately asked to join. Each heartbeat is such a request,
/// so they include all groups of which the client is a member.
class producer_memberships {
public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit producer_memberships(std::size_t size_max = 1'000'000) : size_max_(size_max) {}

  /// It also drops a few that are older than `kept`, and the oldest beyond the limit.
  void add(const client_id& client, const group_name& group, time_point now,
           std::chrono::milliseconds kept) {
    const auto [known, is_new] = by_client_.try_emplace({hash_of(client), group});
    if (!is_new) by_age_.erase(known->second);
    known->second = by_age_.insert(by_age_.end(), {known->first, now});
    for (int i = 0; i < 2 && (by_age_.size() > size_max_ || now - by_age_.front().second > kept);
         ++i) {
      by_client_.erase(by_age_.front().first);
      by_age_.pop_front();
    }
  }

  /// Sorted.
  std::vector<group_name> groups_of(const client_id& client) const {
    std::vector<group_name> result;
    const auto hash = hash_of(client);
    for (auto one = by_client_.lower_bound({hash, {}});
         one != by_client_.end() && one->first.first == hash; ++one)
      result.push_back(one->first.second);
    return result;
  }

private:
  /// The length of a client id is not checked yet, so only its hash is kept.
  using membership = std::pair<std::size_t, group_name>;
  using age_list = std::list<std::pair<membership, time_point>>;

  static std::size_t hash_of(const client_id& client) {
    return std::hash<std::string>{}(client.value);
  }

  std::size_t size_max_;
  age_list by_age_;
  std::map<membership, age_list::iterator> by_client_;
};

} // namespace cafmq
