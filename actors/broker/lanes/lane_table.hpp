#pragma once

#include <map>
#include <set>

#include "actors/broker/shared/group_map.hpp"
#include "actors/rules/lane_family.hpp"

namespace cafmq {

/// The result of `families_in`, kept current at the cost of the families that a change concerns.
class lane_table {
public:
  /// `changed`: the groups that were added, changed or removed since the last call. Returns the
  /// former family of each group whose family has changed, or null if it had none.
  lane_families update(const group_map& groups, std::set<group_name> changed);

  const lane_families& families() const { return families_; }

private:
  lane_families families_;
  std::map<group_name, std::set<group_name>> related_; ///< a group's parent and lanes
};

} // namespace cafmq
