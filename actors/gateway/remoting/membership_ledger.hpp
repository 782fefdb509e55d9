#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>
#include <vector>

#include "actors/gateway/client_limits.hpp"
#include "messages/groups.hpp"

namespace cafmq::gateway {

/// What the group memberships of one connection take in its session and in the broker, about. A
/// connection can join under many client ids.
class membership_ledger {
public:
  static constexpr std::size_t entries_max = 10'000;
  static constexpr std::size_t bytes_max = std::size_t{48} * 1024 * 1024;

  /// All of them or none. Errors: invalid_parameter; system_busy, if it would grow beyond `room`.
  /// `frame_bytes`: of a heartbeat that the session keeps, if its connection does not count that.
  caf::error enter(const client_id& client, const std::vector<group_name>& producers,
                   const std::vector<join_consumer_group>& consumers, std::size_t room = bytes_max,
                   std::size_t frame_bytes = 0) {
    if (auto why = check_limit(client.value.size(), client_id_bytes_max, "bytes in the client id"))
      return why;
    if (auto why = check_limit(producers.size() + consumers.size(), entries_max, "groups"))
      return why;
    std::map<key, std::size_t> wanted;
    for (const auto& group : producers)
      wanted[{client, group, false}] += member_bytes;
    for (const auto& one : consumers) {
      auto& size = wanted[{client, one.group, true}] += member_bytes;
      for (const auto& topic : one.subscriptions)
        size += subscription_bytes + copies * topic.expression.size();
    }
    frame_bytes = std::max(frame_bytes, frame_bytes_);
    auto count = entries_.size(), total = bytes_ + frame_bytes - frame_bytes_;
    for (const auto& [who, size] : wanted) {
      if (auto why = check_limit(std::get<group_name>(who).value.size(), retry_topic_name_bytes_max,
                                 "bytes in a group name"))
        return why;
      const auto known = entries_.find(who);
      count += known == entries_.end() ? 1 : 0;
      total += size - (known == entries_.end() ? 0 : known->second);
    }
    if (auto why = check_limit(count, entries_max, "groups, with those that its connection has"))
      return why;
    if (auto why =
          check_limit(total, bytes_max, "bytes of memberships, with those that its connection has"))
      return why;
    if (total > bytes_ + room)
      return make_error(errc::system_busy,
                        "these memberships need " + std::to_string(total - bytes_)
                          + " bytes, more than is left of node.clientMemoryBytes");
    for (const auto& [who, size] : wanted)
      entries_[who] = size;
    bytes_ = total;
    frame_bytes_ = frame_bytes;
    return {};
  }

  void leave_producers(const client_id& client, const group_name& group) {
    erase({client, group, false});
  }
  void leave_consumers(const client_id& client, const group_name& group) {
    erase({client, group, true});
  }
  std::size_t bytes() const { return bytes_; }

private:
  using key = std::tuple<client_id, group_name, bool>; ///< true: as a consumer

  static constexpr std::size_t member_bytes = 4'096;
  static constexpr std::size_t subscription_bytes = 512;
  /// Of an expression: one in the session, four in the group, and two in what it publishes.
  static constexpr std::size_t copies = 7;

  void erase(const key& who) {
    if (const auto known = entries_.extract(who)) bytes_ -= known.mapped();
  }

  std::map<key, std::size_t> entries_;
  std::size_t bytes_ = 0;
  std::size_t frame_bytes_ = 0; ///< the largest so far; part of `bytes_`
};

} // namespace cafmq::gateway
