#include <doctest/doctest.h>

#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/told_run.hpp"

namespace cafmq::scenario::fifo_checks_test {

using namespace std::chrono_literals;

/// Even and odd messages are the two message groups.
struct fifo_run : told_run {
  fifo_run() {
    sender().in_order = member().in_order = true;
    sender().message_groups = 2;
    for (auto& client : of.clients)
      client.sdk = "grpc";
    for (std::int64_t number = 0; number < 3; ++number) {
      add(1, happening::sent, "shop", shop(number));
      add(1, happening::acknowledged, "shop", shop(number), {.topic = "orders", .offset = number});
    }
  }

  bool passes(verdict (*checker)(const evidence&)) const {
    return checker(evidence{of, run}).is_kept;
  }
};

TEST_CASE_FIXTURE(fifo_run, "fifo checks: other message groups and repetitions may come between") {
  for (const auto number : {1, 0, 2, 0})
    consumed(2, number, number);
  CHECK(passes(message_groups_keep_their_order));
}

TEST_CASE_FIXTURE(fifo_run, "fifo checks: no fault lets a message overtake an unfinished one") {
  add(2, happening::begun, "billing-1", shop(0), place(0));
  befalls(3, deed::kill, happening::killed, "broker-a");
  add(4, happening::begun, "billing-1", shop(2), place(0, "broker-b"));
  add(5, happening::consumed, "billing-1", shop(0), place(0));
  CHECK_FALSE(passes(message_groups_keep_their_order));
}

TEST_CASE("fifo checks: a resend after a forced move may be late, also at the same offset") {
  for (const bool was_copied : {false, true}) {
    fifo_run told;
    told.of.brokers.push_back({"standby", {"asyncLearner=true"}, "broker-a"});
    told.run.end.has_read_disks = true;
    told.does(2, deed::force_site, {"standby"});
    told.consumed(4, 2, 2);
    told.consumed(6, 0, 0);
    told.stored(0, 0);
    const auto note = [&](story_time at, audit_entry::kind what) {
      auto& entry = told.run.end.audit.emplace_back();
      entry.what = what;
      entry.at = at;
      entry.message = told_run::shop(0);
      entry.place = told_run::place(0);
    };
    if (was_copied) note(3ms, audit_entry::kind::taken_over);
    note(5ms, audit_entry::kind::resent_truncated);
    CHECK(told.passes(message_groups_keep_their_order) == !was_copied);
  }
}

TEST_CASE("fifo checks: another sender's message counts if it was confirmed before the send") {
  for (const int sent_at : {1, 2}) {
    fifo_run told;
    told.of.clients.push_back({"till", {}, told.sender(), "grpc"});
    told.add(sent_at, happening::sent, "till", "till 0");
    told.add(3, happening::acknowledged, "till", "till 0", told_run::place(3));
    told.add(4, happening::begun, "billing-1", "till 0", told_run::place(3));
    told.add(5, happening::consumed, "billing-1", "till 0", told_run::place(3));
    told.consumed(6, 0, 0);
    CHECK(told.passes(message_groups_keep_their_order) == (sent_at == 1));
  }
}

TEST_CASE_FIXTURE(fifo_run, "fifo checks: only its own broker's crash undoes an acknowledgement") {
  add(2, happening::settled, "billing-1", {}, place(0));
  add(3, happening::begun, "billing-1", shop(0), place(0)).waited = 2ms;
  CHECK(passes(acknowledged_pops_are_final));
  befalls(4, deed::kill, happening::killed, "name-server");
  add(6, happening::begun, "billing-1", shop(0), place(0)).waited = 1ms;
  CHECK_FALSE(passes(acknowledged_pops_are_final));
  befalls(5, deed::kill, happening::killed, "broker-a");
  CHECK(passes(acknowledged_pops_are_final));
}

TEST_CASE_FIXTURE(fifo_run, "fifo checks: a receipt without a queue counts") {
  stored(0, 0);
  stored(1, 1);
  CHECK_FALSE(passes(nothing_acknowledged_is_lost));
  stored(2, 2);
  CHECK(passes(nothing_acknowledged_is_lost));
}

TEST_CASE_FIXTURE(fifo_run, "fifo checks: the attempts of a gRPC producer excuse no copy") {
  for (const auto what : {happening::sent, happening::in_doubt, happening::sent})
    add(2, what, "shop", shop(3));
  stored(3, 0);
  CHECK(passes(each_message_is_stored_once));
  stored(3, 1);
  CHECK_FALSE(passes(each_message_is_stored_once));
}

} // namespace cafmq::scenario::fifo_checks_test
