#include "runtime/testing/scenario/judge/judgement.hpp"

#include <algorithm>
#include <iterator>

#include "runtime/testing/scenario/judge/expectations.hpp"
#include "runtime/testing/scenario/judge/lane_checks.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/judge/liveness_checks.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/read_model.hpp"
#include "runtime/testing/scenario/judge/storage_checks.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
namespace cafmq::scenario {

namespace {

verdict everything_is_quiet(const chronicle& run) {
  verdict result{"everything is quiet after healing", run.end.is_quiet,
                 "after " + length_text(run.healed - run.ended)};
  result.inputs = 1;
  if (!result.is_kept) {
    result.detail = run.end.problem + "; waited for " + length_text(run.healed - run.ended);
    result.at = run.healed;
  }
  for (const auto& one : run.end.audit)
    if (one.what == audit_entry::kind::excused && one.cause == allowance::operator_election)
      result.allowed.add(one.cause);
  return result;
}

/// Retention, restores and resends make messages vanish and move, so the ledger replaces the checks
/// that expect each message at its place.
std::vector<verdict> long_running_verdicts(const evidence& seen) {
  auto verdicts = judge_ledger(seen.of, seen.run);
  verdicts.insert(verdicts.begin(), everything_is_quiet(seen.run));
  verdicts.push_back(commits_are_not_ahead_of_the_log(seen));
  if (has_step(seen.of, {deed::force_site})) {
    verdicts.push_back(slaves_have_what_their_masters_have(seen));
    verdicts.back().allowed.add(allowance::forced_site);
    return verdicts;
  }
  if (broker_names(seen.of).size() < seen.of.brokers.size())
    verdicts.insert(verdicts.end(),
                    {slaves_have_what_their_masters_have(seen), synchronous_sends_are_copied(seen),
                     only_the_newest_master_acknowledges(seen)});
  verdicts.insert(verdicts.end(),
                  {each_message_is_stored_once(seen), nothing_is_repeated_without_a_fault(seen),
                   senders_order_is_kept(seen), queues_are_consumed_in_order(seen),
                   no_queue_has_two_owners(seen)});
  return verdicts;
}

std::vector<verdict> general_verdicts(const evidence& seen) {
  const auto& of = seen.of;
  std::vector<verdict> verdicts{
    everything_is_quiet(seen.run),        nothing_acknowledged_is_lost(seen),
    all_that_is_stored_is_consumed(seen), only_what_was_accepted_is_stored(seen),
    each_message_is_stored_once(seen),    nothing_is_repeated_without_a_fault(seen),
    offsets_have_no_gaps(seen),           each_offset_is_one_message(seen),
    senders_order_is_kept(seen),          queues_are_consumed_in_order(seen),
    no_queue_has_two_owners(seen),        commits_are_not_ahead_of_the_log(seen),
    all_nodes_know_the_same_topics(seen),
  };
  const auto add = [&](std::vector<verdict> more) {
    std::move(more.begin(), more.end(), std::back_inserter(verdicts));
  };
  if (broker_names(of).size() < of.brokers.size())
    add({synchronous_sends_are_copied(seen), only_the_newest_master_acknowledges(seen),
         slaves_have_what_their_masters_have(seen)});
  if (std::ranges::any_of(seen.messages, [](const auto& one) { return one.delay.count() > 0; }))
    add({delayed_messages_come_in_time(seen)});
  if (std::ranges::any_of(seen.messages, &message_fate::has_transaction))
    add({transactions_end_as_decided(seen)});
  if (std::ranges::any_of(of.clients, [](const client_role& one) {
        const auto* sender = std::get_if<sender_role>(&one.does);
        return sender != nullptr && sender->asks.count() > 0;
      }))
    add({questions_are_answered(seen)});
  if (std::ranges::any_of(of.steps, [](const step& one) { return one.what == deed::replay; }))
    add({replays_bring_everything_again(seen)});
  return verdicts;
}

} // namespace

std::vector<verdict> judge(const story& of, const chronicle& run) {
  auto verdicts = lane_parents(of).empty() ? judge_groups(of, run) : judge_with_lanes(of, run);
  if (has_step(of, {deed::force_site})) return verdicts;
  std::ranges::move(model_verdicts(of, run), std::back_inserter(verdicts));
  return verdicts;
}

std::vector<verdict> judge_groups(const story& of, const chronicle& run) {
  const evidence seen{of, run};
  auto verdicts = is_long_running(of) ? long_running_verdicts(seen) : general_verdicts(seen);
  const auto add = [&](std::vector<verdict> more) {
    std::move(more.begin(), more.end(), std::back_inserter(verdicts));
  };
  // Two sites may serve at once, and what the first has set aside is sent again later.
  if (has_step(of, {deed::force_site})) {
    add(storage_verdicts(of, run));
    return verdicts;
  }
  if (std::ranges::any_of(seen.messages,
                          [&](const auto& one) { return seen.role_of(one).message_groups > 0; }))
    add({message_groups_keep_their_order(seen)});
  if (std::ranges::any_of(seen.messages, [&](const auto& one) {
        return seen.role_of(one).in_order && seen.role_of(one).message_groups == 0;
      }))
    add({keys_stay_in_their_queues(seen)});
  if (std::ranges::any_of(seen.audiences, &audience::has_filter))
    add({filters_pass_what_they_should(seen)});
  if (is_long_running(of) || of.controllers > 0) add({offsets_do_not_go_back(of, run)});
  if (std::ranges::any_of(of.clients, uses_grpc)) add({acknowledged_pops_are_final(seen)});
  add(storage_verdicts(of, run));
  add(liveness_verdicts(seen));
  for (const auto& group : of.groups)
    add(judge_group(seen, group));
  for (const auto& sender : of.senders)
    add(judge_sender(seen, sender));
  return verdicts;
}

} // namespace cafmq::scenario
