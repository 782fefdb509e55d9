#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "messages/transactions.hpp"

namespace cafmq {

/// The half messages that this broker has passed on to the homes of their keys. A remoting client
/// sends its decision to the broker that it has asked. If that has forgotten the message, the check
/// of its home settles it.
class forwarded_halves {
public:
  static constexpr std::size_t size_max = 100'000;

  struct home {
    broker_name broker;
    topic_name topic;
  };

  void add(std::string unique_key, queue_offset half, home where) {
    constexpr std::size_t key_bytes_max = 128;
    if (unique_key.size() > key_bytes_max) return;
    const auto [added, is_new] =
      homes_.insert_or_assign({std::move(unique_key), half}, std::move(where));
    if (is_new) order_.push_back(added);
    if (order_.size() <= size_max) return;
    homes_.erase(order_.front());
    order_.pop_front();
  }

  /// nullopt: these are not the decision about one of them, with or without its origin. Each home
  /// is returned once, so that no decision can go round in a circle.
  std::optional<home> take(const std::vector<transaction_decision>& decisions) {
    if (homes_.empty() || decisions.empty() || decisions.size() > 2
        || (decisions.size() == 2 && !is_origin_entry(decisions.back())))
      return std::nullopt;
    const auto found = homes_.find({decisions.front().unique_key, decisions.front().half});
    return found == homes_.end() ? std::nullopt : std::exchange(found->second, std::nullopt);
  }

private:
  using table = std::map<std::pair<std::string, queue_offset>, std::optional<home>>;

  table homes_;
  std::deque<table::iterator> order_; ///< oldest first
};

} // namespace cafmq
