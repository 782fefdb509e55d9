#include <doctest/doctest.h>

#include "actors/broker/consumer_group/carried_positions.hpp"
#include "actors/rules/tool_client.hpp"

namespace cafmq::carried_positions_test {

/// The log was cut in epoch 2 at offset 20, and the group has committed 15.
struct cut_log {
  const local_queue queue{{"orders"}, {0}};
  const queue_offset stored{15};
  cut_table logged;
  log_position deletion;
  wall_time_ms now = 0;

  cut_log() { logged.apply({{{2, 0}}}); }

  /// Each call is another master, which has read the log.
  carried_positions master(std::vector<queue_owner> owners = {}) {
    queue_facts facts;
    facts.bounds = [](const local_queue&) { return queue_bounds{{0}, {170}}; };
    facts.first_local = [](const local_queue&) { return queue_offset{}; };
    facts.clock = [this] { return now; };
    facts.past.epoch = [] { return std::int64_t{9}; };
    facts.past.first_rewritten = [](const local_queue&, std::int64_t epoch) {
      return queue_offset{20 * epoch};
    };
    const auto change = decode_metadata_change(encode_metadata_change({logged.snapshot()}));
    facts.cuts.known = std::get<cut_changes>(change.value_or(metadata_change{}).at(0));
    facts.cuts.deletion = [this](const topic_name&) { return deletion; };
    facts.cuts.save = [this](const checked_reader& one) { logged.apply({{}, {one}}); };
    return {{"g"}, facts, std::move(owners)};
  }
  claim_queue carried(std::int64_t from, bool is_push = true, const char* client = "a") const {
    return {{client}, queue, {from}, true, false, is_push};
  }
};

TEST_CASE_FIXTURE(cut_log,
                  "carried_positions: every master sends a consumer back until it has obeyed") {
  CHECK(master().check_claim(carried(120), stored) == stored);
  CHECK(master().check_claim(carried(120), no_offset).value == 0);
  CHECK(master().check_claim(carried(120, false), stored).value == 20);
  CHECK(master().check_claim(carried(15), stored) == no_offset);
  CHECK(master().check_claim(carried(120), stored) == no_offset);
  CHECK(master().check_claim(carried(120, true, "b"), stored) == stored);
}

TEST_CASE_FIXTURE(cut_log, "carried_positions: a broadcast goes to the first cut that it missed") {
  CHECK(master().check_broadcast_claim(carried(20)) == no_offset);
  logged.apply({{{4, 0}}});
  CHECK(master().check_broadcast_claim(carried(120)).value == 60);
  CHECK(master().check_broadcast_claim(carried(120, true, "b")).value == 20);
}

TEST_CASE_FIXTURE(cut_log, "carried_positions: a recreated topic is a cut at offset 0") {
  logged = {};
  CHECK(master().check_claim(carried(5, false), no_offset) == no_offset);
  deletion = {1'000};
  CHECK(master().check_claim(carried(5, false), no_offset).value == 0);
  CHECK(master().check_broadcast_claim(carried(5)).value == 0);
  CHECK(master({{queue, {"a"}}}).check_broadcast_claim(carried(5)) == no_offset);
}

TEST_CASE_FIXTURE(cut_log, "carried_positions: a commit before the first pull skips nothing") {
  auto group = master();
  CHECK_FALSE(group.admit_commit({}, true, {queue, {120}}, stored));
  CHECK(master().admit_commit(tool_client(), true, {queue, {120}}, stored));
  now += 3'600'000;
  CHECK_FALSE(group.admit_commit({}, true, {queue, {120}}, stored));
  CHECK_FALSE(group.admit_commit({"a"}, false, {queue, {120}}, stored));
  CHECK_FALSE(group.admit_commit({"a"}, true, {queue, {120}}, stored));
  CHECK(group.admit_commit(tool_client(), true, {queue, {120}}, stored));
  CHECK(group.check_claim(carried(120), {120}) == stored);
}

} // namespace cafmq::carried_positions_test
