#include <doctest/doctest.h>

#include "actors/broker/consumer_group/lite_subscriptions.hpp"
#include "messages/errors.hpp"

namespace lite_subscriptions_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

using names = std::vector<std::string>;

struct table_stage {
  errc sync(const std::string& client, lite_change change, names some, std::uint64_t before = 0,
            std::uint64_t after = 0) {
    local_lite_sync request{{{"g"}, {client}, {"chats"}, change, std::move(some), before, after}};
    request.is_exclusive = is_exclusive;
    return code_of(table.sync(request, now));
  }

  std::string subscribers(const std::string& name) const {
    std::string result;
    if (const auto* all = table.subscribers(name))
      for (const auto& client : *all)
        result += client.value;
    return result;
  }

  lite_subscriptions table;
  lite_subscriptions::time_point now{1h};
  bool is_exclusive = false;
};

names numbered(std::size_t count) {
  names result;
  while (result.size() < count)
    result.push_back(std::to_string(result.size()));
  return result;
}

} // namespace

TEST_CASE_FIXTURE(table_stage, "lite_subscriptions: each member has its own set") {
  sync("1", lite_change::add, {"a", "b", "a"});
  sync("2", lite_change::add, {"b", "c"});
  CHECK(subscribers("b") == "12");
  sync("1", lite_change::remove, {"b", "unknown"});
  sync("2", lite_change::replace, {"b", "d"});
  sync("2", lite_change::restore, {"a"});
  CHECK(subscribers("a") + "," + subscribers("b") + "," + subscribers("d") == "12,2,2");
  CHECK(table.subscribers("c") == nullptr);
  table.remove({"2"});
  CHECK(subscribers("a") + subscribers("b") == "1");
}

TEST_CASE_FIXTURE(table_stage, "lite_subscriptions: a missed change shows in the revision") {
  CHECK(table.hear({"1"}, 0, now));
  CHECK_FALSE(table.hear({"1"}, 5, now));
  sync("1", lite_change::add, {"a"}, 0, 5);
  CHECK(table.hear({"1"}, 5, now));
  sync("1", lite_change::add, {"c"}, 6, 7);
  CHECK_FALSE(table.hear({"1"}, 7, now));
  sync("1", lite_change::restore, {"a", "b", "c"}, 0, 7);
  CHECK(table.hear({"1"}, 7, now));
}

TEST_CASE_FIXTURE(table_stage, "lite_subscriptions: only an addition displaces another member") {
  is_exclusive = true;
  sync("1", lite_change::add, {"a", "b"}, 0, 1);
  sync("2", lite_change::add, {"a"}, 0, 2);
  CHECK(subscribers("a") + subscribers("b") == "21");
  CHECK(table.take_displaced({"1"}) == names{"a"});
  CHECK(table.take_displaced({"1"}).empty());
  // The notice is lost, so the proxy still has its former set.
  CHECK_FALSE(table.hear({"1"}, 1, now));
  sync("1", lite_change::replace, {"a", "b"}, 0, 1);
  CHECK(subscribers("a") == "2");
  CHECK(table.take_displaced({"1"}) == names{"a"});
  CHECK(table.take_displaced({"2"}).empty());
}

TEST_CASE_FIXTURE(table_stage, "lite_subscriptions: a change beyond a limit changes nothing") {
  CHECK(sync("1", lite_change::add, numbered(lite_subscriptions_max)) == errc::none);
  CHECK(sync("1", lite_change::add, {"0"}) == errc::none);
  CHECK(sync("1", lite_change::add, {"more"}) == errc::system_busy);
  CHECK(table.subscribers("more") == nullptr);
  CHECK(sync("1", lite_change::replace, {"more"}) == errc::none);
  for (const auto& client : numbered(lite_subscriptions::members_max))
    REQUIRE(sync(client, lite_change::add, {}) == errc::none);
  CHECK(sync("another", lite_change::add, {"a"}) == errc::system_busy);
}

TEST_CASE_FIXTURE(table_stage, "lite_subscriptions: the set of a silent member expires") {
  sync("1", lite_change::add, {"a"});
  sync("2", lite_change::add, {"a"});
  table.hear({"2"}, 0, now + 100s);
  table.expire(now + 121s);
  CHECK(subscribers("a") == "2");
}

} // namespace lite_subscriptions_test
