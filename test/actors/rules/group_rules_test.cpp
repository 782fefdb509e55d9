#include <doctest/doctest.h>

#include "actors/rules/group_rules.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/errors.hpp"
#include "messages/local_group_update.hpp"

namespace group_rules_test {

using namespace cafmq;
using namespace std::chrono_literals;

TEST_CASE("group_rules: a retry waits as the policy of the chosen type says") {
  retry_policy policy{false, exponential_delays{10, 500, 3}, {1, 2, 3, 4}};
  CHECK(retry_delay(policy, 0) == 3ms);
  CHECK(retry_delay(policy, 9) == 4ms);
  policy.is_exponential = true;
  CHECK(retry_delay(policy, 2) == 90ms);
  CHECK(retry_delay(policy, INT32_MAX) == 500ms);
  policy.exponential = {INT64_MAX - 1, INT64_MAX, INT64_MAX};
  CHECK(retry_delay(policy, 5) == std::chrono::milliseconds{INT64_MAX});
  CHECK_FALSE(retry_delay({}, 0));
}

TEST_CASE("group_rules: a change keeps the attributes and modes that it does not name") {
  const group_settings before{.retry_times_max = 3,
                              .attributes = {{"priority.factor", "30"}},
                              .request_modes = {{{"T"}, {}}}};
  const auto after = changed_settings(before, {{{"g"}}, group_settings{}});
  CHECK(after->retry_times_max == 16);
  CHECK(priority_factor(*after) == 30);
  CHECK(after->request_modes == before.request_modes);
  CHECK(priority_factor(*changed_settings(
          before, {{.group = {"g"}, .attributes = {{"priority.factor", std::nullopt}}}}))
        == 100);
}

TEST_CASE("group_rules: a configuration changes only what it names") {
  const group_settings before{.retry_times_max = 3, .attributes = {{"priority.factor", "30"}}};
  const auto bound = changed_settings(before, {{{"g"}, -1, -1, 1, {{lite_parent_attribute, "t"}}}});
  REQUIRE(bound);
  CHECK(bound->consume_orderly);
  CHECK(bound->attributes.at(lite_parent_attribute) == "t");
  CHECK(changed_settings(*bound, {{{"g"}}})->consume_orderly);
  auto twice_changed = before;
  twice_changed.revision = 2;
  CHECK(*changed_settings(*bound, {{{"g"}, -1, -1, 0, {{lite_parent_attribute, std::nullopt}}}})
        == twice_changed);
}

TEST_CASE("group_rules: what the broker could not obey is refused") {
  const std::vector<local_group_update> changes{
    {{.group = {"g"}, .attributes = {{"lite.bind.topic", "no good"}}}},
    {{.group = {"g"}, .attributes = {{"lite.sub.model", "exclusive"}}}},
    {{.group = {"g"}, .attributes = {{"lite.sub.wildcard", "true"}}}},
    {{.group = {"g"}, .attributes = {{"priority.factor", "101"}}}},
    {{{"g"}}, group_settings{.retries = {false, {}, {-1}}}},
    {{{"g"}}, group_settings{.slow_replica = -1}}};
  for (const auto& one : changes)
    CHECK(code_of(changed_settings({}, one).error()) == errc::invalid_parameter);
}

} // namespace group_rules_test
