#include "messages/admin/recall.hpp"
#include "messages/scheduled.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::scheduled_search_test {

using namespace std::chrono_literals;
using live_testing::texts;

struct scheduling_cluster : live_testing::live_stage {
  void schedule(const std::string& body, const std::string& keys, const std::string& delay,
                std::string_view by = property::delay_seconds,
                const std::string& topic = "orders") {
    std::string properties;
    append_property(properties, by, delay);
    append_property(properties, property::keys, keys);
    must<send_receipt>(message(body, properties, topic), name);
  }
  texts listed(list_scheduled wanted) {
    texts found;
    for (int pages = 0; pages < 100; ++pages) {
      const auto page = must<scheduled_page>(wanted, name);
      for_each_record(page.records.span(),
                      [&](const record_view& one) { found.emplace_back(one.body); });
      if (page.is_last) return found;
      wanted.from = page.next;
    }
    FAIL("the search does not end");
    return found;
  }

  std::string name = "a";
};

TEST_CASE_FIXTURE(scheduling_cluster,
                  "scheduled search: it finds what still waits, by topic, key and time") {
  SUBCASE("with the key index") {}
  SUBCASE("without it") {
    config.store.message_index_enable = false;
    add(name = "c");
  }
  CHECK(listed({}).empty());
  const auto begin = system.wall_now();
  schedule("soon", "x", "5");
  schedule("late", "x y", "600");
  schedule("recalled", "x", "600");
  schedule("other", "x", "600", property::delay_seconds, "bills");
  schedule("level-2", "x", "2", property::delay);
  schedule("level-9", "y", "9", property::delay);
  must<message_recalled>(recall_message{"recalled", {"orders"}, system.wall_now() + 600'000}, name);
  for (const std::string& key : {std::string{"a\2REAL_TOPIC\1bills"}, std::string(40'000, 'k')}) {
    const recall_message malformed{key, {"orders"}, system.wall_now() + 600'000};
    CHECK(code_of(system.await<message_recalled>(broker(name), malformed, 5s).error())
          == errc::invalid_parameter);
  }
  CHECK(listed({}) == texts{"soon", "late", "other", "level-2", "level-9"});
  CHECK(listed({{"orders"}, "x"}) == texts{"soon", "late", "level-2"});
  CHECK(listed({{"orders"}, "late"}) == texts{"late"});
  CHECK(listed({{"orders"}, {}, begin + 10'000, begin + 400'000}) == texts{"level-9"});
  must<topic_deleted>(delete_topic{{"bills"}}, name);
  system.advance(20s);
  kill(name);
  REQUIRE_FALSE(start(name));
  system.advance(2s);
  CHECK(listed({}) == texts{"late", "level-9"});
  CHECK(listed({{}, "x"}) == texts{"late"});
  CHECK(listed({.topic = {}, .from = {INT32_MAX, {INT64_MAX}}}).empty());
  CHECK_FALSE(
    system.await<scheduled_page>(broker(name), list_scheduled{.topic = {}, .from = {-1}}, 1s));
}

TEST_CASE_FIXTURE(scheduling_cluster,
                  "scheduled search: a key can have more messages than a key query or a page") {
  texts all;
  for (int i = 0; i < 300; ++i)
    schedule(all.emplace_back(std::to_string(i) + std::string(900, '.')), "x", "600");
  CHECK(listed({{"orders"}, "x"}) == all);
}

TEST_CASE_FIXTURE(scheduling_cluster,
                  "scheduled search: a drained timer is only at its new broker") {
  schedule("moved", "x", "600");
  change({"drainTo=b"});
  await_settled();
  CHECK(listed({}).empty());
  name = "b";
  CHECK(listed({{"orders"}, "x"}) == texts{"moved"});
}

} // namespace cafmq::scheduled_search_test
