#include <doctest/doctest.h>

#include "runtime/admin/reports/message_state.hpp"

namespace message_state_test {

using namespace cafmq;
using place = copy_facts::place;

constexpr message_progress unread{}, held{delivery_stage::held}, finished{delivery_stage::finished};

message_state state_with(group_facts facts) {
  return status_of({.groups = {std::move(facts)}}).groups.at(0).state;
}

copy_facts dead(wall_time_ms at, dead_letter_state decision) {
  return {.where = place::dead_letters, .stored = at, .failures = 3, .decision = decision};
}

copy_facts retry(wall_time_ms at, message_progress progress, bool is_resent = false) {
  return {place::retry_topic, at, 0, is_resent ? 0 : 1, is_resent, 0, progress};
}

TEST_CASE("message_state: without copies, the group's progress and exclusions decide") {
  CHECK(state_with({{}, unread}) == message_state::waits);
  CHECK(state_with({{}, held}) == message_state::in_flight);
  CHECK(state_with({{}, finished}) == message_state::consumed);
  CHECK(state_with({{}, message_progress{delivery_stage::returned, true, 2}})
        == message_state::comes_again);
  CHECK(state_with({{}, unread, exclusion::filtered}) == message_state::filtered);
  CHECK(state_with({{}, finished, exclusion::skipped}) == message_state::skipped);
  CHECK(state_with({{}, unread, exclusion::unknown_lane}) == message_state::waits);
  CHECK(state_with({{}, finished, exclusion::unknown_lane}) == message_state::passed);
  CHECK(state_with({.group = {}, .progress = finished, .problem = "no response"})
        == message_state::unknown);
  CHECK(state_with({}) == message_state::unknown);
}

TEST_CASE("message_state: a dead letter counts only while it waits") {
  const auto after = [](std::vector<copy_facts> copies) {
    return state_with({.group = {}, .progress = finished, .copies = std::move(copies)});
  };
  const auto resent = dead(2, dead_letter_state::resent);
  CHECK(after({retry(1, finished), dead(2, dead_letter_state::waiting)})
        == message_state::given_up);
  CHECK(after({retry(1, held), dead(2, dead_letter_state::waiting)}) == message_state::given_up);
  CHECK(after({dead(2, dead_letter_state::discarded)}) == message_state::skipped);
  CHECK(after({resent}) == message_state::resent);
  CHECK(after({resent, retry(3, unread, true)}) == message_state::resent);
  CHECK(after({resent, retry(3, held, true)}) == message_state::in_flight);
  CHECK(after({resent, retry(3, finished, true)}) == message_state::consumed);
  CHECK(after({resent, retry(3, finished, true), dead(4, dead_letter_state::waiting)})
        == message_state::given_up);
}

TEST_CASE("message_state: without all copies, success is unknown") {
  const auto after = [](message_progress progress, std::vector<copy_facts> copies) {
    return state_with(
      {.group = {}, .progress = progress, .copies = std::move(copies), .may_lack_copies = true});
  };
  CHECK(after(finished, {}) == message_state::unknown);
  CHECK(after(finished, {retry(1, finished)}) == message_state::unknown);
  CHECK(after(finished, {dead(2, dead_letter_state::resent)}) == message_state::unknown);
  CHECK(after(finished, {dead(2, dead_letter_state::waiting)}) == message_state::given_up);
  CHECK(after(finished, {retry(1, unread)}) == message_state::comes_again);
  CHECK(after(unread, {}) == message_state::waits);
}

TEST_CASE("message_state: a redelivery overrides an exclusion, but a lane's handover does not") {
  CHECK(state_with({{}, finished, exclusion::skipped, false, {retry(1, finished, true)}})
        == message_state::consumed);
  CHECK(state_with({{}, finished, exclusion::other_lane, true, {retry(1, finished)}})
        == message_state::other_lane);
  CHECK(state_with({{}, unread, exclusion::none, false, {retry(1, finished)}})
        == message_state::waits);
}

TEST_CASE("message_state: a replay after a failure decides, and its dead letter still waits") {
  const auto after = [](message_progress progress, pass_history passes,
                        dead_letter_state decision = dead_letter_state::waiting) {
    return status_of({.groups = {{.group = {},
                                  .progress = progress,
                                  .copies = {dead(5, decision)},
                                  .passes = passes}}})
      .groups.at(0);
  };
  CHECK(after(held, {}).state == message_state::given_up); // its offset lags
  CHECK(after(unread, {.replayed_at = 6}).state == message_state::waits);
  CHECK(after(held, {.replayed_at = 6}).state == message_state::in_flight);
  CHECK(after(finished, {.replayed_at = 6}).state == message_state::consumed);
  CHECK(after(finished, {.replayed_at = 6}).has_dead_letter);
  CHECK(after(finished, {.replayed_at = 6}, dead_letter_state::discarded).state
        == message_state::consumed);
  CHECK(after(finished, {.replayed_at = 4}).state == message_state::given_up); // it failed again
  CHECK(after(finished, {.replayed_at = 6, .is_skipped = true, .finished_in = 0}).state
        == message_state::given_up);
  CHECK(after(finished, {.replayed_at = 7, .is_skipped = true, .finished_in = 6}).state
        == message_state::consumed);
  CHECK(after(finished, {.unknown_until = 4}).state == message_state::given_up);
  CHECK(after(finished, {.unknown_until = 6}).state == message_state::unknown);
}

TEST_CASE("message_state: where starts and resets are forgotten, only a known delivery counts") {
  const auto after = [](pass_history passes, exclusion excluded = exclusion::none) {
    return state_with({.group = {}, .progress = finished, .excluded = excluded, .passes = passes});
  };
  CHECK(after({.is_skipped = true, .finished_in = 0}) == message_state::consumed);
  CHECK(after({.is_skipped = true, .unknown_until = 3}, exclusion::skipped)
        == message_state::unknown);
  CHECK(after({.unknown_until = 3}) == message_state::consumed);
  CHECK(after({.skips_unknown_until = 3}) == message_state::unknown);
  CHECK(after({.replayed_at = 4, .skips_unknown_until = 3}) == message_state::consumed);
}

TEST_CASE("message_state: a broadcast is consumed only if each member is known to be done") {
  const auto with = [](broadcast_counts counts) {
    return state_with({.group = {}, .progress = message_progress{.broadcast = counts}});
  };
  CHECK(with({2, 2}) == message_state::consumed);
  CHECK(with({2, 1}) == message_state::unknown);
  CHECK(with({2, 1, 1}) == message_state::in_flight);
  CHECK(with({3, 1, 0, 1}) == message_state::waits);
}

TEST_CASE("message_state: a message that is gone is not taken for recalled or rolled back") {
  using origin = message_facts::place;
  CHECK(status_of({.where = origin::timer, .is_scheduled = true}).state == send_state::scheduled);
  CHECK(status_of({.where = origin::timer, .has_recall = true}).state == send_state::recalled);
  CHECK(status_of({.where = origin::timer}).state == send_state::unknown);
  CHECK(status_of({.where = origin::transaction}).state == send_state::unknown);
  CHECK(status_of({.where = origin::transaction, .end = transaction_end::rolled_back}).state
        == send_state::rolled_back);
  CHECK(status_of({.was_transaction = true}).state == send_state::committed);
}

} // namespace message_state_test
