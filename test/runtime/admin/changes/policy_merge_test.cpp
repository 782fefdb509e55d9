#include <doctest/doctest.h>
#include <vector>

#include "runtime/admin/changes/policy_merge.hpp"

namespace policy_merge_test {

using namespace cafmq;

TEST_CASE("policy_merge: named actions get the new rule, and all others keep theirs") {
  std::vector<access_entry> all;
  for (std::uint8_t actions = 1; actions < 8; ++actions)
    for (const bool allows : {false, true})
      for (const char* sources : {"", "10.0.0.1"})
        all.push_back({"Topic:t", actions, sources, allows});
  const auto rule = [](const access_entry& entry, int action) -> std::string {
    return (entry.actions & action) == 0 ? "" : (entry.allows ? "allow " : "deny ") + entry.sources;
  };
  for (const auto& known : all)
    for (const auto& named : all) {
      const auto merged = merged_policy(known, named);
      const bool is_alike = known.allows == named.allows && known.sources == named.sources;
      REQUIRE(merged.has_value() == (is_alike || (known.actions & ~named.actions) == 0));
      if (!merged) continue;
      for (const int action : {1, 2, 4})
        CHECK(rule(*merged, action) == rule((named.actions & action) != 0 ? named : known, action));
    }
}

TEST_CASE("policy_merge: the order of the addresses does not matter") {
  const access_entry known{"Topic:t", may_publish, "10.0.0.1;10.0.0.2"};
  CHECK(merged_policy(known, {"Topic:t", may_subscribe, "10.0.0.2;10.0.0.1"})
        == access_entry{"Topic:t", may_publish | may_subscribe, known.sources});
}

} // namespace policy_merge_test
