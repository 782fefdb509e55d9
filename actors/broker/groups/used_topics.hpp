#pragma once

#include <cstddef>
#include <set>

#include "actors/broker/shared/topic_readers.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"

namespace cafmq {

/// The topics in which the actor of a group may have state, so that a deletion need not tell all
/// groups. An entry outlives its topic, because members stay subscribed.
class used_topics {
public:
  /// A group with more hears of all deletions.
  static constexpr std::size_t per_group_max = 256;

  void add(const group_name& group, const topic_name& topic) {
    if (!unlisted_.contains(group) && pairs_.add(group, topic) > per_group_max) add_all(group);
  }
  void add_all(const group_name& group) {
    pairs_.remove(group);
    unlisted_.insert(group);
  }
  /// `items` have a `queue`.
  template <class Items>
  void add_queues(const group_name& group, const Items& items) {
    for (const auto& one : items)
      add(group, one.queue.topic);
  }
  /// A request that names its topics in another way does not compile.
  template <class Request>
  void add(const Request& request) {
    if constexpr (requires { request.topic; }) {
      add(request.group, request.topic);
    } else if constexpr (requires { request.positions; }) {
      add_queues(request.group, request.positions);
    } else if constexpr (requires { request.receipts; }) {
      add_queues(request.group, request.receipts);
    } else if constexpr (requires { request.subscriptions; }) {
      for (const auto& one : request.subscriptions)
        add(request.group, one.topic);
    } else {
      for (const auto& one : request.queues)
        add(request.group, one.topic);
    }
  }
  void remove(const group_name& group) {
    pairs_.remove(group);
    unlisted_.erase(group);
  }

  /// A group pops from its retry topic without a request that names it.
  std::set<group_name> groups_of(const topic_name& topic) const {
    auto groups = pairs_.groups_of(topic);
    groups.insert(unlisted_.begin(), unlisted_.end());
    if (is_retry_topic(topic))
      groups.insert(group_name{topic.value.substr(retry_topic_prefix.size())});
    return groups;
  }

private:
  topic_readers pairs_;
  std::set<group_name> unlisted_;
};

} // namespace cafmq
