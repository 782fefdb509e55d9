#include <doctest/doctest.h>

#include "actors/broker/replication/log_source_actor.hpp"
#include "actors/broker/store/cold_reader_actor.hpp"
#include "support/deterministic_system.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

using namespace std::chrono_literals;

namespace cafmq::log_source_actor_test {
namespace {

/// The log of a member that slaves want to copy; the test is its duty keeper.
struct source_stage {
  explicit source_stage(broker_config with = {}) : config(std::move(with)) {
    log_source_parts parts;
    parts.view = store.store->view();
    parts.cold_reader = spawn_cold_reader(system.system(), placement::shared_thread, parts.view);
    source = spawn_log_source(system.system(), replica_settings_of(config), std::move(parts));
  }
  simulation::pending<followed_log> follow(std::int64_t reign) {
    follow_log request;
    request.broker = {config.broker_name};
    request.member = 2;
    request.reign = reign;
    request.segment_bytes = config.store.mapped_file_size_commit_log;
    auto answer = system.request<followed_log>(source, request);
    system.settle();
    return answer;
  }
  void lead(std::int64_t reign) {
    system.send(source, require_copies{reign, copy_rule::all_copies, {2}, true, {{{0, 2}}}});
  }

  test::store_stage<test::faulty_directory> store;
  test::deterministic_system system;
  broker_config config;
  log_source_handle source;
};

TEST_CASE_FIXTURE(source_stage,
                  "log_source: who asks before its master leads follows as soon as it does") {
  const auto slave = follow(2);
  CHECK_FALSE(slave.done());
  lead(1); // an older reign
  CHECK_FALSE(slave.done());
  lead(2);
  REQUIRE(slave.succeeded());
  CHECK(slave.get()->reign == 2);
}

TEST_CASE_FIXTURE(source_stage, "log_source: a member that does not lead says so after a while") {
  const auto slave = follow(2);
  system.advance(1s);
  CHECK(code_of(slave.get().error()) == errc::is_slave);
}

TEST_CASE("log_source: a slave that was silent for too long hears so") {
  broker_config impatient;
  impatient.ha_housekeeping_interval = 2s;
  source_stage stage{impatient};
  stage.lead(2);
  REQUIRE(stage.follow(2).succeeded());
  copy_log request;
  request.member = 2;
  request.reign = 2;
  request.suspend = 1h;
  const auto piece = stage.system.request<log_piece>(stage.source, request);
  stage.system.settle();
  CHECK_FALSE(piece.done());
  stage.system.advance(3s);
  REQUIRE(piece.done());
  CHECK(code_of(piece.get().error()) == errc::is_slave);
}

} // namespace
} // namespace cafmq::log_source_actor_test
