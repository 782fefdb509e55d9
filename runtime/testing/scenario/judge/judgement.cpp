#include "runtime/testing/scenario/judge/judgement.hpp"

#include <algorithm>
#include <iterator>

#include "runtime/testing/scenario/judge/expectations.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/lane_checks.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/judge/liveness_checks.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/read_model.hpp"
#include "runtime/testing/scenario/judge/repeat_checks.hpp"
#include "runtime/testing/scenario/judge/run_summary.hpp"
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

template <class Fits>
bool has_sender(const evidence& seen, const Fits& fits) {
  return std::ranges::any_of(seen.of.clients, [&](const client_role& one) {
    const auto* sender = std::get_if<sender_role>(&one.does);
    return sender != nullptr && fits(*sender);
  });
}

bool is_grpc_service(const client_role& client) {
  const auto* sender = std::get_if<sender_role>(&client.does);
  return sender != nullptr && sender->transactions && uses_grpc(client);
}

bool stops_a_broker(const story& of) {
  const auto is_broker = [&](const std::string& name) { return !broker_name_of(of, name).empty(); };
  return std::ranges::any_of(of.steps, [&](const step& one) {
    return (one.what == deed::stop || one.what == deed::restart)
           && std::ranges::any_of(one.who, is_broker);
  });
}

bool has_audit_entry(const evidence& seen, audit_entry::kind what) {
  return std::ranges::count(seen.run.end.audit, what, &audit_entry::what) > 0;
}

/// Whether offsets can have reached all replicas, or the disk of a fixed master that stopped.
bool has_safe_commits(const evidence& seen) {
  return seen.of.controllers > 0 || stops_a_broker(seen.of)
         || has_audit_entry(seen, audit_entry::kind::committed);
}

/// One row for each check, with the feature that it is about.
std::vector<verdict> general_verdicts(const evidence& seen) {
  using sender = const sender_role&;
  const auto& of = seen.of;
  const bool has_slaves = broker_names(of).size() < of.brokers.size();
  const char* traffic =
    seen.run.end.has_read_disks ? nullptr : "only virtual time sees inside the nodes";
  const char* consumers = seen.audiences.empty() ? "it needs a built-in consumer" : nullptr;
  const char* producers =
    seen.messages.empty() ? "no built-in producer has sent a message" : nullptr;
  const char* clients = consumers != nullptr ? consumers : producers;
  const struct {
    verdict (*check)(const evidence&);
    bool is_relevant = true;
    const char* lacks = nullptr; ///< why the run has no evidence for it
  } rows[] = {
    {nothing_acknowledged_is_lost, true, producers},
    {all_that_is_stored_is_consumed, true, clients},
    {only_what_was_accepted_is_stored, true, producers},
    {each_message_is_stored_once, true, producers},
    {nothing_is_repeated_without_a_fault, true, clients},
    {offsets_have_no_gaps},
    {each_offset_is_one_message, true, producers},
    {senders_order_is_kept, has_sender(seen, [](sender one) { return one.in_order; })},
    {queues_are_consumed_in_order, std::ranges::any_of(seen.audiences, &audience::is_in_order),
     producers},
    {no_queue_has_two_owners, std::ranges::any_of(seen.audiences, &audience::is_in_order)},
    {commits_are_not_ahead_of_the_log},
    {all_nodes_know_the_same_topics},
    {synchronous_sends_are_copied,
     has_slaves
       && std::ranges::any_of(broker_names(of),
                              [&](const std::string& one) { return waits_for_a_slave(seen, one); }),
     traffic},
    {only_the_newest_master_acknowledges, has_slaves, traffic},
    {slaves_have_what_their_masters_have, has_slaves,
     seen.run.end.copies.empty() ? "no slave was compared" : nullptr},
    {truncated_records_are_set_aside,
     has_slaves || has_audit_entry(seen, audit_entry::kind::not_set_aside), traffic},
    {delayed_messages_come_in_time,
     has_sender(seen, [](sender one) { return one.delay.count() > 0 || one.delay_level > 0; }),
     consumers},
    {nothing_withdrawn_is_delivered,
     has_step(of, {deed::recall}) || has_sender(seen, [](sender one) { return one.transactions; })},
    {transactions_are_decided_by_their_service, std::ranges::any_of(of.clients, is_grpc_service)},
    {questions_are_answered, has_sender(seen, [](sender one) { return one.asks.count() > 0; })},
    {replays_bring_everything_again, has_step(of, {deed::replay}), clients},
    {message_groups_keep_their_order,
     has_sender(seen, [](sender one) { return one.message_groups > 0; }), consumers},
    {keys_stay_in_their_queues,
     has_sender(
       seen, [](sender one) { return (one.in_order && one.message_groups == 0) || one.keys > 0; })},
    {filters_pass_what_they_should, std::ranges::any_of(seen.audiences, &audience::has_filter),
     producers},
    {offsets_do_not_go_back, has_safe_commits(seen), traffic},
    {acknowledged_pops_are_final, std::ranges::any_of(of.clients, uses_grpc), traffic},
  };
  std::vector<verdict> verdicts{everything_is_quiet(seen.run)};
  for (const auto& row : rows) {
    if (!row.is_relevant) continue;
    const auto result = row.check(seen);
    // Without the reports of slaves, every message looks uncopied.
    verdicts.push_back(row.lacks != nullptr
                           && (result.is_kept || row.check == synchronous_sends_are_copied)
                         ? unchecked(result, row.lacks)
                         : result);
  }
  return verdicts;
}

std::vector<verdict> verdicts_of(const story& of, const chronicle& run) {
  auto verdicts = lane_parents(of).empty() ? group_verdicts(of, run) : verdicts_with_lanes(of, run);
  for (const auto& one : model_verdicts(of, run))
    verdicts.push_back(one.is_kept && one.inputs == 0 ? unchecked(one, "the run had no such case")
                                                      : one);
  return verdicts;
}

} // namespace

std::vector<verdict> judge(const story& of, const chronicle& run) {
  if (!has_repeats(of)) return verdicts_of(of, run);
  auto repeats = resolve_repeats(of, run);
  auto verdicts = verdicts_of(of, repeats.run);
  std::ranges::move(repeats.verdicts, std::back_inserter(verdicts));
  return verdicts;
}

std::vector<verdict> group_verdicts(const story& of, const chronicle& run) {
  const evidence seen{of, run};
  auto verdicts = general_verdicts(seen);
  const auto add = [&](std::vector<verdict> more) {
    std::ranges::move(more, std::back_inserter(verdicts));
  };
  add(storage_verdicts(of, run));
  add(liveness_verdicts(seen));
  for (const auto& group : of.groups)
    add(judge_group(seen, group));
  for (const auto& sender : of.senders)
    add(judge_sender(seen, sender, lost_messages(verdicts)));
  return verdicts;
}

} // namespace cafmq::scenario
