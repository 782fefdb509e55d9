#include <doctest/doctest.h>

#include "actors/broker/lanes/lane_table.hpp"
#include "messages/group_flow.hpp"

namespace cafmq::lane_table_test {

TEST_CASE("lane_table: after any three changes it has the families of all groups") {
  const std::vector<group_name> names{{"a"}, {"b"}, {"c"}};
  constexpr std::size_t kinds = 12; // a group is removed, is plain, or is a lane of another
  for (std::size_t sequence = 0; sequence < kinds * kinds * kinds; ++sequence) {
    CAPTURE(sequence);
    lane_table table;
    std::map<group_name, group_settings> groups;
    for (const auto step : {sequence % kinds, sequence / kinds % kinds, sequence / kinds / kinds}) {
      const auto& group = names[step % 3];
      groups[group] = {};
      if (step / 3 == 3)
        groups.erase(group);
      else if (step / 3 > 0)
        groups[group].attributes[lane_parent_attribute] = names[(step + step / 3) % 3].value;
      auto before = table.families();
      const auto changed = table.update(group_map{groups}, {group});
      auto after = table.families(), expected = families_in(groups, {});
      for (const auto& name : names) {
        REQUIRE(changed.contains(name) == (before[name] != after[name]));
        REQUIRE(!after[name] == !expected[name]);
        if (after[name]) REQUIRE(after[name]->groups() == expected[name]->groups());
      }
    }
  }
}

TEST_CASE("lane_table: a change does not read the groups of other families") {
  const group_name first{"first"}, second{"second"};
  std::map<group_name, group_settings> groups;
  groups[first].attributes[lane_parent_attribute] = "billing";
  groups[second].attributes[lane_parent_attribute] = "shipping";
  lane_table table;
  CHECK(table.update(group_map{groups}, {first, second}).size() == 4);
  CHECK(table.update(group_map{groups}, {first}).empty());
  CHECK(table.update({}, {first}).size() == 2);
  CHECK(table.families().contains(second));
}

} // namespace cafmq::lane_table_test
