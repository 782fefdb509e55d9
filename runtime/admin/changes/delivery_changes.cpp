#include "runtime/admin/changes/delivery_changes.hpp"

#include <algorithm>

#include "actors/rules/advised_command.hpp"
#include "actors/rules/name_rules.hpp"
#include "messages/codec/digest.hpp"
#include "messages/names.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

using administration::chosen_messages;
using administration::redelivery_counts;

constexpr const char* messages_left_out = "the messages there are left out";

std::string messages_were(std::int64_t count) {
  return grouped(count) + (count == 1 ? " message was" : " messages were");
}

std::map<broker_name, redelivery_counts> counts_by_broker(const chosen_messages& chosen) {
  std::map<broker_name, redelivery_counts> counts;
  for (const auto& [queue, ranges] : chosen.ranges) {
    counts[queue.broker].sent += administration::size_of(ranges, false);
    counts[queue.broker].discarded += administration::size_of(ranges, true);
  }
  return counts;
}

/// Other messages outdate the plan. `may_grow`: but not later ones.
void assume_choice(change_plan& plan, const chosen_messages& chosen, bool may_grow) {
  constexpr std::size_t digest_length = 16;
  std::string places;
  for (const auto& [queue, ranges] : chosen.ranges) {
    places.append(queue.broker.value).append("/").append(std::to_string(queue.id.value));
    for (const auto& one : ranges) {
      places.append(" ").append(std::to_string(one.from.value));
      if (may_grow) break;
      places.append("-").append(std::to_string(one.end.value));
    }
    places.append("\n");
  }
  plan.assumptions["chosen messages"] = sha256_hex(places).substr(0, digest_length);
}

/// Goes on with the other brokers after a failure.
change_result send_chosen(admin& cluster, const group_name& group, const chosen_messages& chosen,
                          redelivery_counts& total) {
  change_result outcome;
  for (const auto& [broker, planned] : counts_by_broker(chosen)) {
    redelivery_counts done;
    try {
      for (const auto& [queue, ranges] : chosen.ranges)
        if (queue.broker == broker)
          administration::redeliver(requests_of(cluster), group, chosen, queue, done);
      outcome.brokers.push_back({broker.value});
      if (const auto missing = planned.sent - done.sent - done.repeats; missing > 0)
        outcome.brokers.back() = {broker.value, change_state::partly_done,
                                  messages_were(missing) + " no longer on broker " + broker.value};
    } catch (const refused& end) {
      outcome.add_failure(broker.value, end.why);
      if (done.sent + done.discarded > 0) outcome.brokers.back().state = change_state::partly_done;
      if (!outcome.error) outcome.error = end.why;
    }
    total.sent += done.sent;
    total.discarded += done.discarded;
    total.repeats += done.repeats;
  }
  add_absent(outcome, unreachable_in(chosen.gaps), messages_left_out);
  return outcome;
}

/// For the messages that the broker has not stored again.
void add_repeats(const redelivery_counts& done, change_result& outcome, json_line& line) {
  if (done.repeats == 0) return;
  outcome.text +=
    messages_were(done.repeats) + " left out: another request has queued each first\n";
  line.number("alreadyQueued", done.repeats);
}

/// A lane that is not open hands its retries over.
std::string receiver_text(const consumer_group& group, const group_name& name) {
  for (const auto& one : group.lanes)
    if (one.group == name && one.state != lane_state::parent && one.state != lane_state::open)
      return one.parent.value + ", the parent of lane " + name.value;
  return name.value;
}

void check_takes_retries(admin& cluster, const group_name& name, const consumer_group& group,
                         change_plan& plan) {
  if (group.summary.model == message_model::broadcasting)
    refuse(errc::invalid_parameter,
           "group " + name.value + " broadcasts, so it reads no retries; reset it instead");
  const auto settings = value_or_refuse(cluster.settings(name));
  if (settings.retry_queues <= 0)
    refuse(errc::invalid_parameter, "group " + name.value
                                      + " has retryQueueNums=0, so the messages would become dead "
                                        "letters at once; raise it first");
  if (group.is_paused)
    plan.warnings.push_back("group " + name.value + " is paused, and gets them when it is resumed");
  if (settings.consume_orderly || settings.observed.is_ordered || settings.observed.pops_fifo_topic)
    plan.warnings.push_back("group " + name.value
                            + " consumes in order, but gets these after later messages");
}

/// A search by key needs fewer permissions than the pulls that fetch the messages.
void check_chosen_readable(admin& cluster, const chosen_messages& chosen) {
  std::set<broker_name> checked;
  for (const auto& [queue, ranges] : chosen.ranges)
    if (const auto sent = std::ranges::find(ranges, false, &settled_range::is_discarded);
        sent != ranges.end() && checked.insert(queue.broker).second)
      if (const auto read = cluster.messages_at(queue, sent->from.value, 1);
          read.code() == errc::no_permission)
        refuse_change(read.error());
}

/// Before anything is sent, because a resend that cannot be recorded would be repeated.
void check_range_limit(const administration::dead_letter_index& index,
                       const chosen_messages& chosen) {
  for (const auto& [name, ranges] : chosen.ranges) {
    const auto known = index.queues.find(name);
    if (known == index.queues.end()) continue;
    std::vector queues{known->second};
    if (ranges.size() > settled_ranges_max || !settle_ranges(queues, ranges).fits)
      refuse(errc::invalid_parameter, "this would leave more than " + grouped(settled_ranges_max)
                                        + " gaps between the dead letters of group "
                                        + index.group.value + " on broker " + name.broker.value
                                        + "; choose fewer, or resend or discard the oldest first");
  }
}

void add_dead_letter_steps(change_plan& plan, const dead_letter_request& request,
                           const administration::dead_letter_index& index,
                           const chosen_messages& chosen) {
  std::int64_t discarded = 0;
  for (const auto& [broker, counts] : counts_by_broker(chosen)) {
    std::int64_t waiting = 0;
    for (const auto& [name, queue] : index.queues)
      if (name.broker == broker) waiting += totals_of(queue).waiting;
    const auto rest = std::max<std::int64_t>(waiting - counts.sent - counts.discarded, 0);
    plan.steps.push_back({"group " + request.group.value, broker.value, "waiting dead letters",
                          std::to_string(waiting), std::to_string(rest), true,
                          request.discards ? grouped(counts.discarded) + " discarded"
                                           : grouped(counts.sent) + " resent"});
    discarded += counts.discarded;
  }
  plan.losses.push_back(
    {.kind = "dead-letters",
     .text = request.discards
               ? "dead letters will be discarded, and not be delivered"
               : "dead letters will be discarded, because their keys have newer values",
     .count = discarded,
     .groups = {{request.group.value, discarded}}});
  if (chosen.passed_over > 0)
    plan.warnings.push_back(messages_were(chosen.passed_over) + " already resent or discarded");
}

/// `count`: of the messages to redeliver; nullopt if it is not known.
void warn_of_dead_letters(change_plan& plan, const group_name& group,
                          std::optional<std::int64_t> count) {
  if (count == 0) return;
  plan.warnings.push_back("the dead letters of these messages ("
                          + (count ? grouped(*count) : "number unknown")
                          + ") keep waiting, so a resend delivers them again; use "
                          + advised_command("dead-letter resend", {group.value})
                          + " instead, or discard them afterwards");
}

change_result resolve_now(admin& cluster, const resolution_request& request) {
  const auto resolved = cluster.resolve_transaction(
    request.id, request.commits ? transaction_state::commit : transaction_state::rollback);
  if (!resolved) return failed_request(resolved.error());
  const auto end = *resolved;
  const bool is_committed = end == transaction_end::committed;
  const bool is_parked = end == transaction_end::parked;
  change_result outcome;
  outcome.text =
    "message " + request.id
    + (is_committed ? " is committed, and will be delivered unless it repeats a deduplication key\n"
       : is_parked  ? " stays parked and is not delivered\n"
                    : " is rolled back and will not be delivered\n");
  outcome.json_lines = {json_line{}
                          .text("msgId", request.id)
                          .text("state", is_committed ? "COMMITTED"
                                         : is_parked  ? "PARKED"
                                                      : "ROLLED_BACK")
                          .str()};
  if (is_parked || is_committed != request.commits)
    outcome.brokers.push_back({{},
                               change_state::not_done,
                               is_parked ? "the broker has not recorded the decision"
                                         : "it was already resolved, and is unchanged"});
  return outcome;
}

} // namespace

planned_change plan_dead_letters(admin& cluster, const dead_letter_request& request) {
  const auto& group = request.group;
  const auto index = administration::index_dead_letters(requests_of(cluster), group);
  const auto chosen = administration::choose_dead_letters(requests_of(cluster), index,
                                                          request.choice, request.discards);
  check_range_limit(index, chosen);
  check_chosen_readable(cluster, chosen);
  change_plan plan{(request.discards ? "discard" : "resend")
                   + (" dead letters of group " + group.value)};
  add_dead_letter_steps(plan, request, index, chosen);
  const auto& choice = request.choice;
  assume_choice(plan, chosen, choice.ids.empty() && choice.count_max == INT64_MAX);
  assume_group(plan, cluster, group);
  assume_topic(plan, cluster, dead_letter_topic_of(group));
  add_absent(plan, unreachable_in(chosen.gaps), messages_left_out);
  const auto known = cluster.describe_group(group);
  if (known.code() == errc::group_not_exist && !chosen.ranges.empty()) refuse_change(known.error());
  // Without any it is no error, because scripts wait for the dead letters of a group that is just
  // starting.
  if (known.code() == errc::group_not_exist)
    plan.warnings.push_back("there is no consumer group " + group.value + "; see cafmq group list");
  if (known && !request.discards && !chosen.ranges.empty())
    check_takes_retries(cluster, group, *known, plan);
  const auto receiver = known ? receiver_text(*known, group) : group.value;
  return {std::move(plan), [&cluster, request, chosen, receiver] {
            redelivery_counts done;
            auto outcome = send_chosen(cluster, request.group, chosen, done);
            json_line line;
            line.text("group", request.group.value);
            if (!request.discards) {
              outcome.text = messages_were(done.sent) + " resent to group " + receiver + "\n";
              line.number("resent", done.sent);
            }
            if (request.discards || done.discarded > 0) {
              outcome.text += messages_were(done.discarded) + " discarded\n";
              line.number("discarded", done.discarded);
            }
            add_repeats(done, outcome, line);
            outcome.json_lines = {line.str()};
            return outcome;
          }};
}

planned_change plan_redelivery(admin& cluster, const redelivery_request& request) {
  const auto& [topic, group, choice] = request;
  if (choice.ids.empty() && !choice.has_conditions())
    refuse(errc::invalid_parameter,
           "name ids, a key, a filter or a time; to replay everything, reset the group");
  if (!is_open_to_clients(topic) || is_retry_topic(topic) || is_dead_letter_topic(topic))
    refuse(errc::invalid_parameter,
           "name the topic to which the messages were sent, not " + topic.value);
  const auto known = value_or_refuse(cluster.describe_group(group));
  change_plan plan{"redeliver messages of topic " + topic.value + " to group " + group.value};
  check_takes_retries(cluster, group, known, plan);
  const auto chosen = administration::choose_messages(requests_of(cluster), topic, group, choice);
  check_chosen_readable(cluster, chosen);
  std::int64_t superseded = 0;
  for (const auto& [broker, counts] : counts_by_broker(chosen)) {
    if (counts.sent > 0)
      plan.steps.push_back({"group " + group.value, broker.value, "messages to redeliver", "0",
                            std::to_string(counts.sent)});
    superseded += counts.discarded;
  }
  assume_choice(plan, chosen, false);
  assume_group(plan, cluster, group);
  assume_topic(plan, cluster, topic);
  const auto is_topic = [&](const auto& one) { return one.topic == request.topic; };
  if (std::ranges::none_of(known.summary.topics, is_topic)
      && std::ranges::none_of(known.summary.subscriptions, is_topic)) {
    plan.warnings.push_back("group " + group.value + " does not consume topic " + topic.value
                            + ", so its consumers may not expect these messages");
    plan.is_dangerous = true;
  }
  if (chosen.passed_over > 0)
    plan.warnings.push_back(messages_were(chosen.passed_over)
                            + " left out: the group has a retry or redelivery of each ahead of it");
  warn_of_dead_letters(plan, group, chosen.dead_letters);
  if (superseded > 0)
    plan.warnings.push_back(messages_were(superseded) + " left out: their keys have newer values");
  add_absent(plan, unreachable_in(chosen.gaps), messages_left_out);
  return {std::move(plan), [&cluster, request, chosen, receiver = receiver_text(known, group)] {
            redelivery_counts done;
            auto outcome = send_chosen(cluster, request.group, chosen, done);
            outcome.text =
              messages_were(done.sent) + " queued for redelivery to group " + receiver + "\n";
            json_line line;
            line.text("topic", request.topic.value)
              .text("group", request.group.value)
              .number("redelivered", done.sent);
            add_repeats(done, outcome, line);
            outcome.json_lines = {line.str()};
            return outcome;
          }};
}

planned_change plan_resolution(admin& cluster, const resolution_request& request) {
  const auto id = administration::spellings_of_id(request.id);
  resolution_request wanted{id.empty() ? request.id : id.front(), request.commits};
  const auto [end, found] = administration::outcome_of_transaction(requests_of(cluster), wanted.id);
  const auto& topic = found.facts.queue.topic;
  const std::string verb = request.commits ? "commit" : "roll back";
  change_plan plan{verb + " the transaction of message " + wanted.id};
  if (end == transaction_end::open || end == transaction_end::parked) {
    plan.steps.push_back({"message " + wanted.id + " for topic " + topic.value, found.broker.value,
                          "state", end == transaction_end::open ? "open" : "parked",
                          request.commits ? "committed" : "rolled back"});
    if (!request.commits)
      plan.losses.push_back(
        {"transaction", "message will never be delivered to " + topic.value, 1});
    else if (cluster.route(topic).code() == errc::topic_not_exist)
      plan.warnings.push_back("topic " + topic.value
                              + " does not exist, so nobody gets the message");
  } else if (end != transaction_end::gone) {
    plan.warnings.emplace_back(end == transaction_end::committed
                                 ? "the transaction is already committed"
                                 : "the transaction is already rolled back");
  } else {
    refuse(errc::message_not_found, "the transaction of message " + wanted.id + " has ended; see "
                                      + advised_command("message trace", {wanted.id}));
  }
  return {std::move(plan), [&cluster, wanted] { return resolve_now(cluster, wanted); }};
}

} // namespace cafmq
