#include <doctest/doctest.h>

#include "actors/gateway/request_table.hpp"

namespace cafmq::gateway::request_table_test {

using namespace std::chrono_literals;
using table = request_table<std::string>;
using ids = table::id_list;

constexpr table::time_point start{};

TEST_CASE("request_table: a repeated request goes before those that came later") {
  table open;
  const auto first = open.add("first", start + 3s, repetition::deduplicated);
  const auto second = open.add("second", start + 3s, repetition::deduplicated);
  open.hold(second, "a");
  CHECK(open.repeat(first, "a", attempt_end::unknown));
  CHECK(open.release_all("b").empty());
  CHECK(open.release_all("a") == ids{first, second});
  CHECK_FALSE(open.holds_any("a"));
}

TEST_CASE("request_table: an unknown outcome stays, and decides what is repeated") {
  for (const auto kind : {repetition::never, repetition::harmless, repetition::deduplicated}) {
    table open;
    const auto id = open.add("one", start + 3s, kind);
    CHECK(open.repeat(id, "a", attempt_end::not_served));
    CHECK_FALSE(open.may_be_done(id));
    open.release(id);
    CHECK(open.repeat(id, "a", attempt_end::unknown) == (kind != repetition::never));
    CHECK(open.holds(id, "a") == (kind != repetition::never));
    open.repeat(id, "a", attempt_end::not_served);
    CHECK(open.may_be_done(id));
    CHECK(open.is_in_doubt(id) == (kind != repetition::harmless));
  }
}

TEST_CASE("request_table: a request that has ended is held for no broker") {
  table open;
  const auto id = open.add("heartbeat", start + 3s, repetition::harmless);
  open.hold(id, "a", start + 1s);
  open.hold(id, "b");
  CHECK(open.take(id) == "heartbeat");
  CHECK(open.find(id) == nullptr);
  CHECK_FALSE(open.holds_any("b"));
  CHECK(open.due_retries(start + 1h).empty());
  CHECK(open.overdue(start + 1h).empty());
  CHECK(open.due() == table::time_point::max());
}

TEST_CASE("request_table: retries and deadlines fall due at their times") {
  table open;
  const auto first = open.add("first", start + 3s, repetition::harmless);
  const auto second = open.add("second", start + 5s, repetition::harmless);
  open.hold(first, "b", start + retry_pause(1'000));
  open.hold(second, "a", start + retry_pause(1));
  CHECK(open.due() == start + 10ms);
  CHECK(open.due_retries(start + 9ms).empty());
  CHECK(open.due_retries(start + 100ms) == ids{first, second});
  open.set_deadline(second, start + 2s);
  CHECK(open.due() == start + 2s);
  CHECK(open.overdue(start + 2s) == ids{second});
  CHECK(open.due() == start + 3s);
}

} // namespace cafmq::gateway::request_table_test
