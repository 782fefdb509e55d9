#include <doctest/doctest.h>

#include "messages/admin/cluster_info.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/client_bodies.hpp"

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("client_bodies: our gateway reads what our client writes, and the other way round") {
  join_consumer_group member;
  member.group.value = "billing";
  member.from = consume_from::first_offset;
  member.subscriptions = {{{"orders"}, "price > 7", 5, expression_type::sql92}};
  const auto beat = read_heartbeat(heartbeat_body({"c1"}, {member}, {{"senders"}}));
  REQUIRE(beat);
  CHECK(beat->client.value == "c1");
  CHECK(beat->producers == std::vector<group_name>{{"senders"}});
  REQUIRE(beat->consumers.size() == 1);
  CHECK(beat->consumers[0].from == consume_from::first_offset);
  CHECK(beat->consumers[0].subscriptions == member.subscriptions);

  const auto locks = read_locks(locks_body({"billing"}, {"c1"}, {{{"orders"}, {2}}}, {"broker-a"}));
  REQUIRE(locks);
  CHECK(locks->queues == std::vector<message_queue>{{{"orders"}, {"broker-a"}, {2}}});
  CHECK(read_locked(locked_body(locks->queues)) == std::vector<local_queue>{{{"orders"}, {2}}});
  CHECK(read_members(members_body({{"c1"}, {"c2"}})) == std::vector<client_id>{{"c1"}, {"c2"}});
  CHECK(read_topics(topics_body({{"orders"}})) == std::vector<topic_name>{{"orders"}});

  topic_route route{{"orders"}, {{{"broker-a"}, 4, 3, 6}}, {{{"C"}, {"broker-a"}, {{0, "h:1"}}}}};
  CHECK(*read_route(route_body(route), {"orders"}) == route);
  CHECK(read_cluster(cluster_body({route.brokers}))->brokers == route.brokers);
  CHECK_FALSE(read_route("x", {"orders"}));
}
