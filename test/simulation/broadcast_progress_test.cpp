// A drain waits for each member of a broadcasting group.
#include "actors/broker/shared/broadcast_members.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_description.hpp"
#include "simulation/live_stage.hpp"

namespace cafmq::broadcast_progress_test {

using namespace std::chrono_literals;

struct broadcast_stage : live_testing::live_stage {
  const group_name caches{"caches"};
  const local_queue queue{{"orders"}, {0}};

  broadcast_stage() {
    for (const auto* body : {"one", "two", "three"})
      must<send_receipt>(message(body));
    change({"drainTo=b"});
    await_settled();
  }
  void join(const char* client) {
    join_consumer_group member;
    member.group = caches;
    member.client = {client};
    member.model = message_model::broadcasting;
    member.subscriptions = {{queue.topic}};
    REQUIRE(system.ask_from<group_joined>(system.spawn_probe(), broker("a"), member));
  }
  std::int64_t unread() {
    system.advance(3s);
    const auto found = await_settled().unread;
    return found.empty() ? 0 : found.front().messages;
  }
  std::int64_t unread_after_report(const char* client, std::int64_t offset) {
    unread(); // until it is asked
    must<offsets_committed>(commit_offsets{caches, {client}, {{queue, {offset}}}});
    return unread();
  }
  std::int64_t unread_after_pull(const char* client, std::int64_t from) {
    pull_messages request;
    request.group = caches;
    request.client = {client};
    request.topic = queue.topic;
    request.from = {from};
    must<pulled_messages>(request);
    return unread();
  }
};

TEST_CASE_FIXTURE(broadcast_stage,
                  "drain: it waits for the slowest member of a broadcasting group") {
  join("fast");
  join("slow");
  CHECK(unread_after_report("fast", 3) == 3);
  SUBCASE("which runs") {}
  SUBCASE("which is offline since before a crash") {
    restart();
    join("fast");
    CHECK(unread_after_report("fast", 3) == 3);
    CHECK(must<group_description>(describe_group{caches, true}).queues.at(0).owner.value.empty());
    join("slow");
  }
  CHECK(unread_after_report("slow", 9) == 3);
  CHECK(unread_after_report("slow", 1) == 2);
  CHECK(unread_after_report("slow", 3) == 0);
}

TEST_CASE_FIXTURE(broadcast_stage, "drain: a broadcasting member reports what it consumed") {
  join("one");
  CHECK(unread_after_pull("one", 3) == 3);
  SUBCASE("which is no offset of its group") {
    must<offsets_committed>(commit_offsets{caches, {"one"}, {{queue, {2}}}});
    CHECK(unread() == 1);
    CHECK(must<committed_offsets>(fetch_offsets{caches, {queue}}).positions.at(0).offset
          == no_offset);
  }
  SUBCASE("or nothing") {
    must<offsets_committed>(commit_offsets{caches, {"one"}, {}});
    CHECK(unread() == 3);
    CHECK(unread_after_pull("one", 3) == 0);
  }
}

TEST_CASE_FIXTURE(broadcast_stage,
                  "drain: a deleted broadcasting group loses its offline members") {
  join("gone");
  CHECK(unread() == 3);
  restart();
  must<group_deleted>(delete_group{caches});
  join("new");
  CHECK(unread_after_report("new", 3) == 0);
}

TEST_CASE_FIXTURE(live_testing::live_stage,
                  "added queues: a broker can learn late of a broadcasting member") {
  const queue_position start{{{"orders"}, {0}}, {0}}, end{start.queue, {3}};
  const auto is_sent_back = [&](const char* client, wall_time_ms since = 0) {
    const auto store = caf::actor_cast<caf::actor>(metadata_store("a"));
    system.send(store, add_broadcast_queues{{"caches"}, {client}, {start}, since});
    const auto checked =
      system.ask<broadcast_start_checked>(store, check_broadcast_start{{"caches"}, {client}, end});
    REQUIRE(checked);
    return checked->skips_added_queue;
  };
  system.advance(11min);
  CHECK(is_sent_back("late"));
  restart(); // as for an upgrade, after which no member may start over
  CHECK_FALSE(is_sent_back("of an earlier release"));
  CHECK_FALSE(is_sent_back("recorded since the upgrade", clock("a")()));
  CHECK(is_sent_back("older than the topic", clock("a")() - 3'600'000));
}

TEST_CASE_FIXTURE(broadcast_stage, "added queues: a restarted broadcasting member keeps its age") {
  const auto listed_after_join = [&](const char* client) {
    join(client);
    system.advance(3s);
    const auto list = system.ask<broadcast_member_list>(
      caf::actor_cast<caf::actor>(metadata_store("a")), list_broadcast_members{});
    REQUIRE(list);
    REQUIRE(list->subscriptions.size() == 1);
    CHECK(list->subscriptions.front().client.value == client);
    return list->subscriptions.front().since;
  };
  const auto before = clock("a")();
  const auto since = listed_after_join("host@1#1");
  CHECK(since >= before);
  restart();
  CHECK(listed_after_join("host@2#2") == since);
}

} // namespace cafmq::broadcast_progress_test
