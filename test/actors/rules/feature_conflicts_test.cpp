#include <doctest/doctest.h>
#include <fstream>
#include <sstream>

#include "actors/rules/feature_conflicts.hpp"
#include "messages/compaction.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "support/places.hpp"

namespace cafmq::feature_conflicts_test {

TEST_CASE("feature_conflicts: the manual has the table") {
  std::ostringstream page;
  page << std::ifstream{std::string{test::folder} + "/../docs/limits.md"}.rdbuf();
  const auto table = "\n" + feature_conflicts_table() + "\n";
  CHECK_MESSAGE(page.str().find(table) != std::string::npos, "docs/limits.md needs:", table);
}

TEST_CASE("feature_conflicts: only the combination is reported") {
  const auto check = [](const feature_use& alone, auto combine, const char* start) {
    conflict_findings found;
    found.add(alone, {"a"});
    CHECK(found.all().empty());
    auto both = alone;
    combine(both);
    found.add(both, {"a"});
    REQUIRE(found.all().size() == 1);
    CHECK_MESSAGE(found.all().front().what.starts_with(start), found.all().front().what);
  };
  const auto topic_with = [](const char* attribute, const char* value) {
    feature_use use;
    use.topic.topic = {"t"};
    use.topic.write_queues = 1;
    use.topic.attributes[attribute] = value;
    use.is_broadcast = true;
    return use;
  };
  const auto spread = [](feature_use& x) { x.broker_names = 2; };
  const auto change = [](feature_use& x) { x.changes_queues = true; };
  const auto unindex = [](feature_use& x) {
    x.settings.lines = {"store.messageIndexEnable=false"};
  };
  check(topic_with(cleanup_policy_attribute, compaction_policy), spread, "topic t: A compacted");
  check(topic_with(message_type_attribute, "LITE"), change, "topic t: A lite");
  check(topic_with(static_mapping_attribute, "{}"), spread, "topic t: A static");
  check(topic_with(message_type_attribute, "FIFO"), change, "topic t: Broadcasting with");
  check(topic_with(message_type_attribute, "TRANSACTION"), unindex, "topic t: Transactions");
  check({.settings = {{"store.enableLmq=true"}}}, change, "broker a: Light");
  check({.settings = {{"store.tieredStoreFilePath=/tier"}}}, change, "broker a: Tiered");
}

} // namespace cafmq::feature_conflicts_test
