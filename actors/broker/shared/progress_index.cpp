#include "actors/broker/shared/progress_index.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace cafmq {

namespace {

using indexed_topics = std::set<std::string_view>;

indexed_topics topics_with_offsets(const group_progress& group) {
  indexed_topics result;
  for (const auto& one : group.offsets)
    result.insert(one.queue.topic.value);
  return result;
}

indexed_topics topics_with_pops(const group_progress& group) {
  indexed_topics result;
  for (const auto& one : group.popped)
    if (!one.open.empty() || !one.ahead.open.empty() || one.unsaved_epoch != 0)
      result.insert(one.queue.topic.value);
  return result;
}

void reindex_group(progress_index::groups_by_topic& index, const group_name& group,
                   const indexed_topics& before, const indexed_topics& after) {
  const auto update = [&](std::string_view topic) {
    const auto* known = index.find(topic);
    auto groups = known != nullptr ? *known : progress_index::group_set{};
    if (after.contains(topic))
      groups.set(group.value, {});
    else
      groups.erase(group.value);
    if (groups.size() > 0)
      index.set(std::string{topic}, std::move(groups));
    else
      index.erase(std::string{topic});
  };
  for (const auto topic : before)
    if (!after.contains(topic)) update(topic);
  for (const auto topic : after)
    if (!before.contains(topic)) update(topic);
}

} // namespace

void progress_index::set(group_progress progress) {
  progress.owners.clear();
  progress.resets.clear();
  for (auto& one : progress.offsets)
    one.history = {};
  if (!std::ranges::is_sorted(progress.popped, {}, &pop_progress::queue))
    std::ranges::sort(progress.popped, {}, &pop_progress::queue);
  index_topics(progress);
  const auto name = progress.group.value;
  groups_.set(name, std::move(progress));
}

void progress_index::erase(const group_name& group) {
  index_topics({group, {}});
  groups_.erase(group.value);
}

void progress_index::index_topics(const group_progress& next) {
  const group_progress none{};
  const auto* known = find(next.group.value);
  const auto& former = known != nullptr ? *known : none;
  reindex_group(readers_, next.group, topics_with_offsets(former), topics_with_offsets(next));
  reindex_group(poppers_, next.group, topics_with_pops(former), topics_with_pops(next));
}

std::vector<const group_progress*> progress_index::readers_of(const topic_name& topic) const {
  return groups_in(readers_, topic);
}

std::vector<const group_progress*> progress_index::poppers_of(const topic_name& topic) const {
  return groups_in(poppers_, topic);
}

std::vector<std::string_view> progress_index::popped_topics() const {
  std::vector<std::string_view> result;
  result.reserve(poppers_.size());
  for (const auto& [topic, groups] : poppers_)
    result.emplace_back(topic);
  return result;
}

std::vector<const group_progress*> progress_index::groups_in(const groups_by_topic& index,
                                                             const topic_name& topic) const {
  const auto* names = index.find(topic.value);
  if (names == nullptr) return {};
  std::vector<const group_progress*> result;
  result.reserve(names->size());
  for (const auto& one : *names)
    result.push_back(find(one.first));
  return result;
}

} // namespace cafmq
