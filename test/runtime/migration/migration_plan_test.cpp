#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "runtime/migration/migration_plan.hpp"
#include "runtime/migration/server_calls.hpp"

namespace cafmq::migration_plan_test {

using namespace migration;

const topic_name orders{"orders"};
constexpr wall_time_ms now = 1'000'000, settle = 60'000;
constexpr int absent = -1, none = 0, write = 2, read = 4, both = 6;

cluster_state cluster_with(int source, int target) {
  cluster_state result{{{{"old"}, "h:1"}}, {{{"new"}, "h:2"}}};
  result.sources[0].topics[orders] = {orders, 4, 4, source, 0, false, {}};
  if (target != absent) result.targets[0].topics[orders] = {orders, 4, 4, target, 0, false, {}};
  return result;
}

std::optional<step_kind> next(const cluster_state& cluster) {
  const auto steps = next_steps(cluster, now, settle);
  return steps.empty() ? std::nullopt : std::optional{steps.front().kind};
}

bool can_stop(const cluster_state& cluster) {
  return why_needed(cluster, cluster.sources[0], now, settle).empty();
}

TEST_CASE("migration_plan: the permissions say what comes next, wherever it was interrupted") {
  using enum step_kind;
  CHECK(next(cluster_with(both, absent)) == copy);
  for (const auto target : {none, read, write, both})
    CHECK(next(cluster_with(both, target)) == switch_writes);
  CHECK(next(cluster_with(read, write)) == release);
  CHECK(next(cluster_with(write, read)) == release_source); // reversed while consumers waited
  for (const auto source : {none, read})
    CHECK_FALSE(next(cluster_with(source, both)));
  CHECK_FALSE(next(cluster_with(read, read))); // it was read-only before
  auto unrouted = cluster_with(both, both);
  unrouted.unrouted.insert(orders);
  CHECK(next(unrouted) == close);
  CHECK(final_config(cluster_with(read, write), orders).perm == both);
}

TEST_CASE("migration_plan: a topic goes back to Apache without its window and size limit") {
  auto cluster = cluster_with(both, absent);
  cluster.sources[0].topics[orders].attributes["deduplication.window"] = "1h";
  cluster.sources[0].topics[orders].attributes["size.limit"] = "1G";
  CHECK(final_config(cluster, orders).attributes.size() == 2);
  cluster.is_reverse = true;
  CHECK(final_config(cluster, orders).attributes.empty());
}

TEST_CASE("migration_plan: consumers of an ordered topic wait for empty and quiet old queues") {
  auto cluster = cluster_with(read, write);
  CHECK_FALSE(can_stop(cluster));
  SUBCASE("lag") { cluster.sources[0].owed.lag[orders] = 1; }
  SUBCASE("a late producer") { cluster.sources[0].owed.last_write[orders] = now - 1; }
  SUBCASE("old routes") { cluster.last_change = now - settle + 1; }
  CHECK_FALSE(next(cluster));
}

TEST_CASE("migration_plan: what nobody consumes keeps a broker needed, unless it is dropped") {
  auto cluster = cluster_with(read, both);
  auto& owed = cluster.sources[0].owed;
  owed.unread[{"%DLQ%idle"}] = 0;
  REQUIRE(can_stop(cluster));
  SUBCASE("dead letters") { owed.unread[{"%DLQ%billing"}] = 2; }
  SUBCASE("abandoned transactions") { owed.unread[{"TRANS_CHECK_MAX_TIME_TOPIC"}] = 1; }
  SUBCASE("a topic without a group") { owed.unread[orders] = 3; }
  SUBCASE("a broadcasting group") {
    owed.stored[orders] = 3;
    add_broadcasts(cluster, {orders});
  }
  CHECK(why_needed(cluster, cluster.sources[0], now, settle).find("--drop-unread")
        != std::string::npos);
  cluster.drops_unread = true;
  CHECK(can_stop(cluster));
  owed.timers = 1;
  CHECK_FALSE(can_stop(cluster));
}

TEST_CASE("migration_plan: a group that has begun only elsewhere lags by the whole topic") {
  auto cluster = cluster_with(read, both);
  cluster.sources[0].owed.stored[orders] = 7;
  cluster.sources[0].groups[orders] = {"billing"};
  cluster.targets[0].groups[orders] = {"billing", "audit", "gone"};
  add_other_readers(cluster, {"gone"});
  CHECK(cluster.sources[0].owed.lag.at(orders) == 7);
  CHECK(cluster.sources[0].owed.lagging_groups == std::set<std::string>{"audit"});
}

TEST_CASE("migration_plan: each kind of unfinished work keeps a broker needed") {
  CHECK(can_stop(cluster_with(read, both)));
  CHECK_FALSE(can_stop(cluster_with(both, both)));
  CHECK_FALSE(can_stop(cluster_with(read, absent)));
  for (const auto count : {&backlog::retries, &backlog::delayed, &backlog::timers,
                           &backlog::transactions, &backlog::pops}) {
    auto cluster = cluster_with(read, both);
    cluster.sources[0].owed.*count = 1;
    CHECK_FALSE(can_stop(cluster));
  }
  auto cluster = cluster_with(read, both);
  SUBCASE("lag") { cluster.sources[0].owed.lag[orders] = 1; }
  SUBCASE("a recent write") { cluster.sources[0].owed.last_write[orders] = now - 1; }
  SUBCASE("old routes") { cluster.last_change = now - 1; }
  SUBCASE("what cannot be counted") { cluster.sources[0].owed.uncounted = {"pops"}; }
  CHECK_FALSE(can_stop(cluster));
}

TEST_CASE("migration_plan: a compacted topic keeps a broker needed until its keys are copied") {
  auto cluster = cluster_with(read, both);
  auto& source = cluster.sources[0];
  source.topics[orders].attributes["cleanup.policy"] = "COMPACTION";
  source.owed.last_write[orders] = 5;
  source.owed.written[orders] = 10;
  for (int late_write = 0; late_write < 2; ++late_write, ++source.owed.written[orders]) {
    CHECK(next(cluster) == step_kind::copy_keys);
    CHECK_FALSE(can_stop(cluster));
    source.copied_keys[orders] = keys_of(source, orders);
    CHECK_FALSE(next(cluster));
    CHECK(can_stop(cluster));
  }
}

TEST_CASE("migration_plan: a broker's own topics stay") {
  for (const auto* name : {"TBW102", "rmq_sys_wheel_timer", "%RETRY%g", "%DLQ%g", "c_REPLY_TOPIC"})
    CHECK_FALSE(is_application_topic({name}, {"c"}));
  CHECK(is_application_topic({"shop_REPLY_TOPIC"}, {"c"}));
}

TEST_CASE("server_calls: a map with objects as keys becomes a list") {
  CHECK(read_java_json(R"({"t":{{"q":"{{:"}:{0:1},{"q":2}:{}},"e":{}})")
        == nlohmann::json::parse(R"({"t":[{"q":"{{:"},{"0":1},{"q":2},{}],"e":{}})"));
  CHECK(read_java_json("}{{").is_discarded());
}

} // namespace cafmq::migration_plan_test
