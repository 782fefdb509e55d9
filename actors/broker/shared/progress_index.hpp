#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "actors/broker/shared/persistent_map.hpp"
#include "messages/group_progress.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// The offsets and pops of all groups, by group and by topic. A copy is a cheap snapshot.
class progress_index {
public:
  /// It keeps neither the owners nor the history of the offsets.
  void set(group_progress progress);
  void erase(const group_name& group);

  std::size_t size() const { return groups_.size(); }
  const group_progress* find(std::string_view group) const { return groups_.find(group); }
  /// The groups that have an offset in the topic, sorted by name.
  std::vector<const group_progress*> readers_of(const topic_name& topic) const;
  /// Likewise, those that have open or unsaved pops in it.
  std::vector<const group_progress*> poppers_of(const topic_name& topic) const;
  std::vector<std::string_view> popped_topics() const;

  using group_set = persistent_map<std::string, std::monostate>;
  using groups_by_topic = persistent_map<std::string, group_set>;

private:
  void index_topics(const group_progress& next);
  std::vector<const group_progress*> groups_in(const groups_by_topic& index,
                                               const topic_name& topic) const;

  persistent_map<std::string, group_progress> groups_;
  groups_by_topic readers_;
  groups_by_topic poppers_;
};

} // namespace cafmq
