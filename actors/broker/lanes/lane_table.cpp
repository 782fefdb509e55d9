#include "actors/broker/lanes/lane_table.hpp"

#include <utility>

namespace cafmq {

lane_families lane_table::update(const group_map& groups, std::set<group_name> changed) {
  std::set<group_name> visited;
  std::map<group_name, group_settings> concerned;
  std::map<group_name, group_name> parents;
  lane_families before;
  while (!changed.empty()) {
    const auto group = std::move(changed.extract(changed.begin()).value());
    if (!visited.insert(group).second) continue;
    before.insert(families_.extract(group));
    if (auto former = related_.extract(group)) changed.merge(former.mapped());
    const auto* settings = groups.find(group);
    if (settings == nullptr) continue;
    concerned.emplace(group, *settings);
    if (const auto lane = lane_in(*settings)) {
      parents.emplace(group, lane->parent);
      changed.insert(lane->parent);
    }
  }
  for (const auto& [lane, parent] : parents) {
    related_[lane].insert(parent);
    related_[parent].insert(lane);
  }
  for (const auto& [group, family] : families_in(concerned, before)) {
    families_.emplace(group, family);
    if (before[group] == family) before.erase(group);
  }
  return before;
}

} // namespace cafmq
