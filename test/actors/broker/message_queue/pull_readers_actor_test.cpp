#include <caf/event_based_actor.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <doctest/doctest.h>
#include <memory>
#include <optional>
#include <vector>

#include "actors/broker/message_queue/message_queue_actor.hpp"
#include "actors/broker/message_queue/pull_readers_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "messages/storing.hpp"
#include "support/deterministic_system.hpp"

namespace cafmq::pull_readers_actor_test {
namespace {

using namespace std::chrono_literals;

/// A queue whose messages all have the tags code 1.
struct counted_store {
  queue_offset max;
  bool is_cold = false;
  int copies_by_queue = 0;
  int copies_by_readers = 0;

  std::optional<pulled_messages> read(const local_pull& pull, int& copies) const {
    pulled_messages result;
    result.next = result.max = max;
    if (pull.from == max) return result;
    if (is_cold) return std::nullopt;
    ++copies;
    const bool matches = pull.filter.accepts(1);
    result.status = matches ? pull_status::found : pull_status::no_matched_message;
    result.count = matches ? static_cast<std::int32_t>(max - pull.from) : 0;
    return result;
  }
};

struct reader_stage {
  counted_store store;
  test::deterministic_system system;
  std::shared_ptr<broker_counters> counters = std::make_shared<broker_counters>();
  test::probe commit_log = system.spawn_probe();
  test::probe cold_reader = system.spawn_probe();
  std::shared_ptr<const pull_readers> readers = std::make_shared<const pull_readers>(
    system.system(), std::vector<reader_place>(2),
    pull_reader_parts{
      [this](const local_pull& pull) { return store.read(pull, store.copies_by_readers); },
      cold_reader.as<cold_reader_handle>(), counters});
  message_queue_handle queue = spawn_message_queue(
    system.system(), 100,
    {.queue = {{"orders"}, {0}},
     .read = [this](const local_pull& pull) { return store.read(pull, store.copies_by_queue); },
     .commit_log = commit_log.as<commit_log_handle>(),
     .cold_reader = cold_reader.as<cold_reader_handle>(),
     .counters = counters,
     .readers = readers,
     .shown_max = [this] { return store.max; }});

  auto pull_from(std::int64_t offset, message_filter filter = {}) {
    return system.request<pulled_messages>(
      queue,
      local_pull{
        {{"g"}, {"c"}, {"orders"}, {0}, {offset}, 32, 1 << 18, 15s, std::move(filter), false, {}}});
  }
  void append(std::int64_t count) {
    store.max = store.max + count;
    system.send(queue, queue_advanced{store.max});
  }
};

/// Stands in for an event loop.
class fake_loop : public caf::execution_unit {
public:
  void exec_later(caf::resumable* actor) override { system().scheduler().enqueue(actor); }
  using execution_unit::execution_unit;
};

caf::behavior idle_session(caf::event_based_actor*) {
  return {[](std::int32_t) {}};
}

} // namespace

TEST_CASE_FIXTURE(reader_stage,
                  "pull_readers: they copy for a pull, whether it has waited or not") {
  append(3);
  const auto at_once = pull_from(1);
  REQUIRE(at_once.succeeded());
  CHECK(at_once.get()->count == 2);
  const auto waiting = pull_from(3);
  CHECK_FALSE(waiting.done());
  append(1);
  REQUIRE(waiting.succeeded());
  CHECK(waiting.get()->count == 1);
  CHECK(store.copies_by_readers == 2);
  CHECK(store.copies_by_queue == 0);
  CHECK(counters->messages_out == 3);
}

TEST_CASE_FIXTURE(reader_stage, "pull_readers: a pull whose tags do not match goes on waiting") {
  const auto waiting = pull_from(0, {{2}});
  append(5);
  CHECK_FALSE(waiting.done());
  CHECK(store.copies_by_readers == 1);
  system.advance(15s);
  REQUIRE(waiting.succeeded());
  CHECK(waiting.get()->status == pull_status::no_matched_message);
  CHECK(waiting.get()->next == queue_offset{5});
}

TEST_CASE_FIXTURE(reader_stage, "pull_readers: what is not in memory goes to the cold reader") {
  store.is_cold = true;
  append(3);
  pull_from(1);
  CHECK(cold_reader.received<local_pull>().size() == 1);
}

TEST_CASE("pull_readers: a session gets the reader of its own loop") {
  std::optional<fake_loop> first, second; // they outlive the system
  test::deterministic_system system;
  const std::vector<caf::execution_unit*> loops{&first.emplace(&system.system()),
                                                &second.emplace(&system.system())};
  const pull_readers readers{system.system(), {{loops[0], nullptr}, {loops[1], nullptr}}, {}};
  for (const std::size_t loop : {0U, 0U, 1U, 1U}) {
    const auto session = spawn_in(loops[loop], system.system(), idle_session);
    CHECK(readers.reader_for(caf::actor_cast<caf::strong_actor_ptr>(session)).id()
          == readers.all()[loop].id());
    system.kill(session);
  }
  CHECK(!readers.reader_for(nullptr));
}

} // namespace cafmq::pull_readers_actor_test
