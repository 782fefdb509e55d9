#pragma once

#include <doctest/doctest.h>

#include "actors/broker/store/commit_log_actor.hpp"
#include "support/deterministic_system.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace cafmq::test {

/// A commit log actor on a faulty disk.
struct log_stage {
  deterministic_system system;
  faulty_directory directory;
  store_config config = store_stage<faulty_directory>{}.config;
  std::shared_ptr<broker_counters> counters = std::make_shared<broker_counters>();
  std::shared_ptr<const store_view> view;
  commit_log_handle log;
  std::shared_ptr<write_lease> lease = std::make_shared<write_lease>();

  std::chrono::milliseconds slow_request{0};

  explicit log_stage(flush_disk_type flush, std::chrono::milliseconds slow = {})
      : slow_request(slow) {
    config.flush_disk = flush;
    start();
  }
  void start() {
    auto opened = message_store::open(directory, config, {0x7F000001, 10911}, "1", 1000);
    REQUIRE(opened);
    std::shared_ptr<message_store> store = std::move(*opened);
    view = store->view();
    log = spawn_commit_log(system.system(), placement::shared_thread, config,
                           {std::move(store), counters, [] { return wall_time_ms{1000}; },
                            [](wall_time_ms) { return 12; }, nullptr, lease,
                            std::chrono::seconds{3}, slow_request});
    system.settle();
  }
  /// The power fails, and the broker starts again.
  void cut_power() {
    system.kill(log);
    directory.lose_unsynced();
    start();
  }
  std::vector<std::string> bodies(int queue = 0) const { return bodies_in(*view, "orders", queue); }
  std::int64_t stored() const { return view->bounds({{"orders"}, {0}}).max.value; }
  caf::expected<send_receipt> send(local_send batch) {
    batch.taken = system.now();
    return system.ask<send_receipt>(log, batch);
  }
};

} // namespace cafmq::test
