#include "messages/admin/message_queries.hpp"
#include "messages/compaction.hpp"
#include "messages/gateway_requests.hpp"
#include "messages/queue_bounds.hpp"
#include "simulation/live_stage.hpp"

namespace compacted_topics_test {

using namespace cafmq;
using namespace cafmq::live_testing;
using namespace std::chrono_literals;

struct compacted_stage : live_stage {
  topic_config state;

  compacted_stage() {
    state.topic = {"state"};
    state.read_queues = state.write_queues = 1;
    state.attributes = {{cleanup_policy_attribute, compaction_policy}, {"reserve.time", "1s"}};
    must<topic_changed>(update_topic{state});
  }
  bool may_become(const topic_config& topic) {
    return static_cast<bool>(system.await<topic_changed>(broker("a"), update_topic{topic}, 10s));
  }
};

TEST_CASE_FIXTURE(compacted_stage, "compacted topics: what could lose or revive a key is refused") {
  CHECK(accepts(message("plain", "KEYS\1k\2", "state")));
  CHECK_FALSE(accepts(message("no key", {}, "state")));
  CHECK_FALSE(accepts(message("delayed", "KEYS\1k\2DELAY\0011\2", "state")));
  auto changed = state;
  changed.attributes.erase("reserve.time");
  CHECK(may_become(changed));
  changed.attributes.erase(cleanup_policy_attribute);
  CHECK_FALSE(may_become(changed));
  changed = state;
  changed.read_queues = changed.write_queues = 2;
  CHECK_FALSE(may_become(changed));
  changed = state;
  changed.topic = {"orders"};
  CHECK_FALSE(may_become(changed));
}

TEST_CASE_FIXTURE(compacted_stage, "compacted topics: a key outlives the retention and a restart") {
  REQUIRE(accepts(message("old", "KEYS\1user 1\2", "state")));
  REQUIRE(accepts(message("new", "KEYS\1user 1\2", "state")));
  for (int i = 0; i < config.store.mapped_file_size_commit_log / 400; ++i)
    REQUIRE(accepts(message(std::to_string(i) + std::string(900, 'x'), "KEYS\1other\2", "state")));
  system.advance(35s);
  restart();
  CHECK(must<queue_bounds>(get_queue_bounds{{"state"}, {0}}).min.value == 1);
  const auto found = must<found_messages>(query_messages{{"state"}, "user 1", 1});
  CHECK(std::string{check_record(found.records.span()).record.body} == "new");
}

TEST_CASE_FIXTURE(compacted_stage,
                  "compacted topics: a drain that is blocked for days revives no key") {
  const auto pass_days = [&](const std::string& name) {
    for (int step = 0; step < 4; ++step) {
      system.pass_under_way(48h);
      system.advance(25s);
      must<retention_done>(run_retention{true}, name);
    }
  };
  const auto delete_key = [&](const std::string& name) {
    must<send_receipt>(message("deleted", "KEYS\1k\2CAFMQ_TOMBSTONE\1true\2", "state"), name);
    for (int i = 0; i < config.store.mapped_file_size_commit_log / 900; ++i)
      must<send_receipt>(
        message(std::to_string(i) + std::string(900, 'x'), "KEYS\1other\2", "state"), name);
    pass_days(name);
  };
  const auto value_at_target = [&] {
    const auto found =
      system.await<found_messages>(broker("b"), query_messages{{"state"}, "k", 1}, 10s);
    return std::string{found && found->count > 0 ? check_record(found->records.span()).record.body
                                                 : ""};
  };
  change({"drainTo=b"});
  system.advance(1s);
  REQUIRE(accepts(message("value", "KEYS\1k\2", "state")));
  SUBCASE("that was deleted at the target") {
    kill("a");
    system.advance(1s);
    REQUIRE(value_at_target() == "");
    delete_key("b");
    REQUIRE_FALSE(start("a"));
  }
  SUBCASE("that was deleted at the source") {
    system.advance(1s);
    REQUIRE(value_at_target() == "value");
    kill("b");
    delete_key("a");
    REQUIRE_FALSE(start("b"));
  }
  system.advance(2s);
  await_settled();
  CHECK(value_at_target() == "deleted");
  delete_key("b");
  CHECK(value_at_target() == ""); // tombstones expire again
}

} // namespace compacted_topics_test
