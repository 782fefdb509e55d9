#include <doctest/doctest.h>

#include "config/default_paths.hpp"

namespace default_paths_test {

using namespace cafmq;

TEST_CASE("defaults: each role is on disk, unless memory is asked for") {
  settings values;
  values.sections = {"namesrv"};
  CHECK(with_default_paths(values).name_server.kv_config_path
        == "cafmq-data/namesrv-9876/kvConfig.json");
  values.sections = {"namesrv", "broker", "controller"};
  auto filled = with_default_paths(values);
  CHECK(filled.broker.store.store_path_root_dir == "cafmq-data/broker-10911");
  CHECK(filled.controller.controller_store_path == "cafmq-data/controller-9878");
  values.broker.store.store_path_root_dir = "mine";
  CHECK(with_default_paths(values).broker.store.store_path_root_dir == "mine");
  values.node.in_memory = true;
  CHECK(with_default_paths(values).controller.controller_store_path.empty());
}

TEST_CASE("defaults: a send waits for the disk, and with controllers for a majority") {
  broker_config broker;
  CHECK(broker.store.flush_disk == flush_disk_type::sync_flush);
  CHECK(broker.replicas_min(3) == 1);
  broker.controller_addr = {"127.0.0.1:9878"};
  for (const auto& [replicas, needed] : {std::pair{1U, 2}, {2U, 2}, {3U, 2}, {4U, 3}, {5U, 3}})
    CHECK(broker.replicas_min(replicas) == needed);
  broker.min_in_sync_replicas = 1;
  CHECK(broker.replicas_min(5) == 1);
  broker.broker_role = broker_role_type::async_master;
  CHECK_FALSE(broker.is_synchronous());
}

} // namespace default_paths_test
