#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "actors/gateway/send_preparation.hpp"

namespace cafmq::gateway {

/// The sends of one connection whose outcome is unknown to their client. A remoting client repeats
/// such a send with the same unique key, but on another queue and with a new born time. With those
/// of the first attempt, the store finds its copy.
class doubted_sends {
public:
  using time_point = std::chrono::steady_clock::time_point;

  static constexpr std::size_t size_max = 1'024;
  /// Clients repeat within their send timeout.
  static constexpr std::chrono::seconds kept_for{30};

  bool empty() const { return sends_.empty(); }

  void add(const sent_messages& sent, time_point now) {
    forget_old(now);
    if (sends_.size() < size_max)
      sends_.insert_or_assign(key_of(sent), entry{{sent.queue, sent.born_timestamp}, now});
  }

  /// nullopt: `sent` repeats none of them.
  std::optional<first_attempt> find(const sent_messages& sent, time_point now) const {
    const auto found = sends_.find(key_of(sent));
    if (found == sends_.end() || now - found->second.since >= kept_for) return std::nullopt;
    return found->second.attempt;
  }

  /// The client has its receipt. If it sends the message again now, it wants another copy.
  void settle(const sent_messages& sent, time_point now) {
    sends_.erase(key_of(sent));
    if (now >= next_sweep_) forget_old(now);
  }

private:
  using key = std::pair<std::size_t, std::string>;
  struct entry {
    first_attempt attempt;
    time_point since;
  };

  static key key_of(const sent_messages& sent) { return {sent.topic_hash, sent.unique_key}; }

  void forget_old(time_point now) {
    std::erase_if(sends_, [=](const auto& one) { return now - one.second.since >= kept_for; });
    next_sweep_ = now + kept_for;
  }

  std::map<key, entry> sends_;
  time_point next_sweep_{};
};

} // namespace cafmq::gateway
