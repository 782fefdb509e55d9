#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/admin/cluster_info.hpp"
#include "messages/remoting/bodies.hpp"

using namespace cafmq;
using nlohmann::json;

TEST_CASE("route_bodies: tools learn which names no topic has, and whom to ask for the others") {
  cluster_info cluster;
  cluster.brokers = {{{"DefaultCluster"}, {"broker-a"}, {}},
                     {{"DefaultCluster"}, {"broker-b"}, {{0, "10.0.0.2:10911"}}}};
  const auto names = json::parse(remoting::system_names_body(cluster));
  CHECK(names["topicList"] == json{"DefaultCluster", "broker-a", "broker-b"});
  CHECK(names["brokerAddr"] == "10.0.0.2:10911");
  CHECK(json::parse(remoting::cluster_body(cluster))["clusterAddrTable"]["DefaultCluster"]
        == json{"broker-a", "broker-b"});
}
