#include <doctest/doctest.h>

#include "actors/client/consumer/consumer_machine.hpp"
#include "actors/client/consumer/stored_records.hpp"
#include "messages/errors.hpp"

namespace consumer_commits_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const broker_name broker{"broker-a"};
const message_queue only_queue{{"orders"}, broker, {0}};

/// Messages 1000 to 1003.
const pulled_messages four_messages{
  pull_status::found, {1'004}, {100}, {1'004}, 4, test::records_between(1'000, 1'003), {}, {}};

/// A member with one queue whose start the rule has to choose, at offset 1000.
struct newcomer {
  explicit newcomer(bool auto_commit) {
    consumer_config settings;
    settings.consumer_group = "billing";
    settings.auto_commit = auto_commit;
    machine = std::move(*consumer_machine::make({settings, {"m1"}, {{{"orders"}, "*", 0}}}));
    machine->start({}, now);
    machine->link_up(broker, now);
    machine->assigned({{"billing"}, broker, 1, {{{{"orders"}, {0}}, no_offset}}}, now);
    auto question = taken<ask_about_queue>().at(0);
    machine->answered(only_queue, question.ticket, queue_bounds{{100}, {1'000}, 0, 0}, now);
    machine->answered(only_queue, taken<ask_about_queue>().at(0).ticket, found_offset{{1'000}},
                      now);
  }
  template <class T>
  std::vector<T> taken() {
    std::vector<T> found;
    for (auto& effect : machine->take_effects())
      if (auto* one = std::get_if<T>(&effect)) found.push_back(std::move(*one));
    return found;
  }
  std::vector<commit_offsets> commits() {
    std::vector<commit_offsets> found;
    for (auto& letter : taken<tell_group>())
      if (auto* one = std::get_if<commit_offsets>(&letter.request)) found.push_back(*one);
    return found;
  }
  void confirm_start() {
    machine->tick(now);
    machine->confirm_starts(broker, {{"billing"}, {"m1"}, {{{{"orders"}, {0}}, {1'000}}}});
  }
  /// Messages 1000 to 1003 come and are consumed.
  void consume() {
    auto pull = taken<ask_about_queue>().at(0);
    confirm_start();
    machine->answered(only_queue, pull.ticket, four_messages, now);
    for (auto& delivery : taken<deliver_batch>())
      machine->consumed(test::tried(delivery.batch), now);
  }

  consumer_machine::time_point now{1h};
  std::unique_ptr<consumer_machine> machine;
};

std::vector<queue_offset> offsets_of(const std::vector<commit_offsets>& commits) {
  std::vector<queue_offset> found;
  for (const auto& commit : commits)
    for (const auto& position : commit.positions)
      found.push_back(position.offset);
  return found;
}

} // namespace

TEST_CASE(
  "C1 consumer_machine: where a new group begins is committed before anything is consumed") {
  for (bool auto_commit : {true, false}) {
    CAPTURE(auto_commit);
    newcomer member{auto_commit};
    CHECK(member.machine->next_tick() <= member.now);
    member.machine->tick(member.now);
    CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'000}});
    member.machine->tick(member.now);
    CHECK(member.commits().empty());
  }
}

TEST_CASE(
  "consumer_machine: what the start rule has chosen is handed over when it is not committed") {
  newcomer member{false};
  member.machine->assigned({{"billing"}, broker, 2, {}}, member.now);
  auto letters = member.taken<tell_group>();
  REQUIRE(std::holds_alternative<release_queues>(letters.back().request));
  const auto& release = std::get<release_queues>(letters.back().request);
  CHECK(release.queues.at(0).offset == queue_offset{1'000});
}

TEST_CASE("C1 consumer_machine: nothing is delivered until the broker confirms the start") {
  newcomer member{false};
  const auto pull = member.taken<ask_about_queue>().at(0);
  member.machine->tick(member.now);
  member.machine->answered(only_queue, pull.ticket, four_messages, member.now);
  member.machine->commit_failed(broker);
  CHECK(member.taken<deliver_batch>().empty());
  member.now += 500ms;
  CHECK(member.machine->next_tick() <= member.now);
  member.machine->tick(member.now);
  const auto repeated = member.commits();
  CHECK(offsets_of(repeated) == std::vector<queue_offset>{{1'000}});
  member.machine->confirm_starts(broker, repeated.at(0));
  CHECK(member.machine->next_tick() <= member.now);
  member.machine->tick(member.now);
  CHECK_FALSE(member.taken<deliver_batch>().empty());
}

TEST_CASE("consumer_machine: an awaited commit is not done before the broker has the offsets") {
  newcomer member{false};
  member.consume();
  CHECK_FALSE(member.machine->commit_all(member.now));
  auto sent = member.commits();
  CHECK(offsets_of(sent) == std::vector<queue_offset>{{1'004}});
  SUBCASE("what was sent, but not acknowledged, is sent again") {
    CHECK_FALSE(member.machine->commit_all(member.now));
    CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'004}});
    member.machine->committed(broker, sent.at(0));
    CHECK_FALSE(member.machine->commit_all(member.now));
    CHECK(member.commits().empty());
  }
  SUBCASE("without the broker it fails once, unless the broker had everything before") {
    member.machine->link_down(broker, member.now);
    CHECK(code_of(member.machine->commit_all(member.now)) == errc::broker_not_exist);
    CHECK_FALSE(member.machine->commit_all(member.now)); // it may never come back
    member.machine->committed(broker, sent.at(0));
    CHECK_FALSE(member.machine->commit_all(member.now));
  }
  SUBCASE("linked again, it fails until the queue is assigned again") {
    member.machine->link_down(broker, member.now);
    member.machine->link_up(broker, member.now);
    CHECK(code_of(member.machine->commit_all(member.now)) == errc::broker_not_exist);
    member.machine->assigned({{"billing"}, broker, 1, {{{{"orders"}, {0}}, {1'000}}}}, member.now);
    CHECK_FALSE(member.machine->commit_all(member.now));
    CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'004}});
  }
}

TEST_CASE("consumer_machine: a commit that the broker has dropped is sent again") {
  newcomer member{true};
  member.consume();
  member.machine->commit(member.now);
  CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'004}});
  member.machine->assigned({{"billing"}, broker, 2, {{{{"orders"}, {0}}, {1'000}}}}, member.now);
  member.machine->commit(member.now);
  CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'004}});
}

TEST_CASE("C12 consumer_machine: a queue that comes back without an offset begins anew") {
  newcomer member{true};
  auto pull = member.taken<ask_about_queue>().at(0);
  member.confirm_start();
  member.machine->answered(only_queue, pull.ticket, four_messages, member.now);
  auto deliveries = member.taken<deliver_batch>();
  // The topic is deleted, and made again before the listener has ended.
  member.machine->assigned({{"billing"}, broker, 2, {}}, member.now);
  member.machine->assigned({{"billing"}, broker, 3, {{{{"orders"}, {0}}, no_offset}}}, member.now);
  member.machine->take_effects();
  for (auto& delivery : deliveries)
    member.machine->consumed(test::tried(delivery.batch), member.now);
  auto question = member.taken<ask_about_queue>().at(0);
  REQUIRE(std::holds_alternative<get_queue_bounds>(question.request));
  member.machine->answered(only_queue, question.ticket, queue_bounds{{0}, {5}, 0, 0}, member.now);
  member.machine->answered(only_queue, member.taken<ask_about_queue>().at(0).ticket,
                           found_offset{{0}}, member.now);
  auto again = member.taken<ask_about_queue>().at(0);
  REQUIRE(std::holds_alternative<pull_messages>(again.request));
  CHECK(std::get<pull_messages>(again.request).from == queue_offset{0});
}

TEST_CASE(
  "consumer_machine: whoever looks at the group gets what has changed, or an empty commit") {
  newcomer member{true};
  member.machine->tick(member.now);
  member.consume();
  member.machine->commit_wanted(broker);
  CHECK(offsets_of(member.commits()) == std::vector<queue_offset>{{1'004}});
  member.machine->commit_wanted(broker);
  auto answer = member.commits();
  REQUIRE(answer.size() == 1);
  CHECK(answer[0].positions.empty());
  member.machine->commit_wanted({"broker-b"}); // a stranger
  CHECK(member.commits().empty());
}

TEST_CASE(
  "consumer_machine: a look at the group commits nothing for a program that does it itself") {
  newcomer member{false};
  member.machine->tick(member.now);
  member.consume();
  member.machine->commit_wanted(broker);
  auto answer = member.commits();
  REQUIRE(answer.size() == 1);
  CHECK(answer[0].positions.empty());
}

namespace {

/// What the group's offset is after all commits that were sent in a minute.
std::optional<queue_offset> committed_in_a_minute(newcomer& member) {
  std::optional<queue_offset> last;
  for (auto end = member.now + 1min; member.now < end; member.now += 1s) {
    member.machine->tick(member.now);
    for (const auto& offset : offsets_of(member.commits()))
      last = offset;
  }
  return last;
}

} // namespace

TEST_CASE("consumer_machine: an offset that the program commits is not taken back") {
  newcomer member{true};
  member.machine->tick(member.now);
  member.machine->take_effects();
  SUBCASE("beyond what is consumed, until that has passed it") {
    CHECK_FALSE(member.machine->commit_position(only_queue, {1'002}, member.now));
    auto sent = member.commits();
    CHECK(offsets_of(sent) == std::vector<queue_offset>{{1'002}});
    member.machine->committed(broker, sent[0]);
    CHECK_FALSE(committed_in_a_minute(member));
  }
  SUBCASE("before what is consumed, until the program commits everything") {
    newcomer reader{true};
    reader.consume();
    CHECK_FALSE(reader.machine->commit_position(only_queue, {1'001}, reader.now));
    auto sent = reader.commits();
    CHECK(offsets_of(sent) == std::vector<queue_offset>{{1'001}});
    reader.machine->committed(broker, sent[0]);
    CHECK_FALSE(committed_in_a_minute(reader));
    SUBCASE("but then it is replaced") {
      CHECK_FALSE(reader.machine->commit_all(reader.now));
      CHECK(offsets_of(reader.commits()) == std::vector<queue_offset>{{1'004}});
    }
    SUBCASE("nor by the last commit of a queue that moves") {
      reader.machine->assigned({{"billing"}, broker, 2, {}}, reader.now);
      auto letters = reader.taken<tell_group>();
      REQUIRE(std::holds_alternative<release_queues>(letters.back().request));
      const auto& release = std::get<release_queues>(letters.back().request);
      CHECK(release.queues.at(0).offset == no_offset);
    }
  }
}

TEST_CASE("consumer_machine: own commits go on behind an offset that the program has committed") {
  newcomer member{true};
  CHECK_FALSE(member.machine->commit_position(only_queue, {1'002}, member.now));
  member.consume();
  CHECK(committed_in_a_minute(member) == queue_offset{1'004});
}

TEST_CASE("consumer_machine: a program's commit that fails leaves the consumer's own in place") {
  newcomer member{true};
  member.consume();
  CHECK_FALSE(member.machine->commit_position(only_queue, {1'001}, member.now));
  member.commits();
  member.machine->commit_failed(broker);
  CHECK(committed_in_a_minute(member) == queue_offset{1'004});
}

TEST_CASE("consumer_machine: a program commits only offsets of queues that it has") {
  newcomer member{true};
  const message_queue other{{"orders"}, broker, {7}};
  CHECK(code_of(member.machine->commit_position(other, {1}, member.now))
        == errc::invalid_parameter);
  CHECK(code_of(member.machine->commit_position(only_queue, {-1}, member.now))
        == errc::invalid_parameter);
  member.machine->link_down(broker, member.now);
  CHECK(code_of(member.machine->commit_position(only_queue, {1'001}, member.now))
        == errc::broker_not_exist);
  member.machine->close(member.now);
  CHECK(code_of(member.machine->commit_position(only_queue, {1'001}, member.now))
        == errc::client_closed);
}

TEST_CASE("consumer_machine: an assigned queue follows a reset that it has missed") {
  const consumer_machine::time_point now{1h};
  consumer_config settings;
  settings.consumer_group = "billing";
  settings.sharing.strategy = "NONE";
  const auto machine = std::move(*consumer_machine::make({settings, {"m1"}, {}}));
  const local_queue local{only_queue.topic, only_queue.id};
  machine->start({}, now);
  machine->link_up(broker, now);
  REQUIRE_FALSE(machine->assign({only_queue}, now));
  const auto position_after = [&](std::int64_t stored) {
    machine->link_down(broker, now);
    machine->link_up(broker, now);
    machine->assigned({{"billing"}, broker, 1, {{local, {stored}}}}, now);
    return machine->status().queues.at(0).committable.value;
  };
  REQUIRE_FALSE(machine->seek(only_queue, {1'004}, now));
  SUBCASE("a program that keeps its own positions stays") { CHECK(position_after(100) == 1'004); }
  SUBCASE("a program that commits moves only if the stored offset is not its own") {
    machine->committed(broker, {{"billing"}, {"m1"}, {{local, {1'000}}}});
    CHECK(position_after(1'000) == 1'004);
    CHECK(position_after(100) == 100);
    CHECK(position_after(2'000) == 2'000);
  }
}

} // namespace consumer_commits_test
