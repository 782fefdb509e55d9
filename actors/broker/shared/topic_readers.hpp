#pragma once

#include <map>
#include <set>
#include <utility>

#include "messages/names.hpp"

namespace cafmq {

/// Which groups have read which topics, so that a change of one need not visit all of the others.
class topic_readers {
public:
  /// Returns how many topics the group has read.
  std::size_t add(const group_name& group, const topic_name& topic) {
    auto& topics = topics_[group];
    if (topics.insert(topic).second) groups_[topic].insert(group);
    return topics.size();
  }
  /// Valid until the next change.
  const std::set<topic_name>& topics_of(const group_name& group) const {
    static const std::set<topic_name> none;
    const auto found = topics_.find(group);
    return found == topics_.end() ? none : found->second;
  }
  std::set<group_name> groups_of(const topic_name& topic) const {
    const auto found = groups_.find(topic);
    return found == groups_.end() ? std::set<group_name>{} : found->second;
  }
  bool has_readers(const topic_name& topic) const { return groups_.contains(topic); }
  /// Returns the topics that it has read.
  std::set<topic_name> remove(const group_name& group) { return unlink(group, topics_, groups_); }
  void remove(const topic_name& topic) { unlink(topic, groups_, topics_); }

private:
  template <class Key, class Other>
  static std::set<Other> unlink(const Key& key, std::map<Key, std::set<Other>>& own,
                                std::map<Other, std::set<Key>>& reverse) {
    auto removed = own.extract(key);
    if (!removed) return {};
    for (const auto& other : removed.mapped()) {
      auto& keys = reverse.at(other);
      keys.erase(key);
      if (keys.empty()) reverse.erase(other);
    }
    return std::move(removed.mapped());
  }

  std::map<group_name, std::set<topic_name>> topics_;
  std::map<topic_name, std::set<group_name>> groups_;
};

} // namespace cafmq
