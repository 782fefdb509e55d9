#include "runtime/admin/changes/recall_plan.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/scheduled_requests.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

constexpr const char* recall_gap = "its scheduled messages are not recalled";

/// The messages that a recall concerns. Only the first ones are kept, as steps.
struct recall_survey {
  message_query query;
  std::int64_t count = 0;
  std::int64_t fixed = 0; ///< of delay levels and retries, which cannot be recalled
  std::vector<plan_step> steps{};
  std::map<std::string, std::int64_t> newest{}; ///< log position, by broker
  std::vector<list_gap> gaps{};
};

recall_survey survey_recall(const cluster_questions& cluster, const recall_request& request,
                            const std::string& key) {
  constexpr std::size_t steps_max = 20;
  recall_survey seen{administration::list_of_scheduled({.topic = request.topic, .key = key})};
  if (!request.id.empty())
    seen.query.accepts = [key](const received_message& message) {
      return message.property(property::unique_key) == key;
    };
  const auto note = [&](const listed_message& listed) {
    const auto one = administration::as_scheduled(listed);
    auto& newest = seen.newest[one.message.broker()];
    newest = std::max(newest, one.message.commit_log_offset());
    ++(one.can_be_recalled ? seen.count : seen.fixed);
    if (one.can_be_recalled && seen.steps.size() < steps_max)
      seen.steps.push_back({"message " + one.message.msg_id(), one.message.broker(),
                            "delivery to " + one.topic.value, utc_text(one.due), "never"});
  };
  seen.gaps = message_cursor{cluster, seen.query}.read({}, note).gaps;
  return seen;
}

void add_recalled(change_result& outcome, const std::string& id, const message_recalled& recalled,
                  const char* state = "is recalled") {
  outcome.json_lines.push_back(json_line{}
                                 .text("msgId", id)
                                 .text("topic", recalled.topic.value)
                                 .number("due", recalled.due)
                                 .str());
  outcome.text += "message " + printable_line(id) + " " + state
                  + "; it would have been delivered to topic " + recalled.topic.value + " at "
                  + utc_text(recalled.due) + "\n";
}

/// One that cannot be recalled does not stop the others.
change_result recall_surveyed(admin& cluster, const recall_request& request,
                              const recall_survey& seen) {
  change_result outcome;
  std::map<std::string, std::int64_t> recalled_on;
  std::set<std::pair<std::string, std::string>> failures; // a missing permission is told once
  std::vector<scheduled_message> waiting;
  const auto recall_waiting = [&] {
    const auto all = std::exchange(waiting, {});
    auto one = all.begin();
    for (auto& recalled : administration::recall_scheduled(requests_of(cluster), all)) {
      const auto& message = (one++)->message;
      if (recalled.code() == errc::message_not_found && !request.id.empty())
        recalled = cluster.recall_message(message.msg_id()); // a drain may have moved it
      if (recalled) {
        add_recalled(outcome, message.msg_id(), *recalled);
        ++recalled_on[message.broker()];
      } else if (failures.emplace(message.broker(), recalled.message()).second) {
        outcome.add_failure(message.broker(), recalled.error());
      }
    }
  };
  const auto recall = [&](const listed_message& listed) {
    constexpr std::size_t together_max = 100;
    const auto newest = seen.newest.find(listed.message.broker());
    if (newest == seen.newest.end() || listed.message.commit_log_offset() > newest->second) return;
    waiting.push_back(administration::as_scheduled(listed));
    if (waiting.size() == together_max) recall_waiting();
  };
  page_end end;
  try {
    end = message_cursor{requests_of(cluster), seen.query}.read({}, recall);
  } catch (const refused& stop) {
    outcome.error = stop.why; // those before it are recalled
  }
  recall_waiting();
  for (const auto& [broker, count] : recalled_on)
    outcome.brokers.push_back({broker});
  const auto missed = seen.count - std::ssize(outcome.json_lines);
  if (request.id.empty() || missed > 0)
    add_absent(outcome, unreachable_in(seen.gaps.empty() ? end.gaps : seen.gaps), recall_gap);
  if (missed > 0 && outcome.state() == change_state::done)
    outcome.error = failure{errc::message_not_found,
                            grouped(missed) + " of the messages were not scheduled any more"};
  return outcome;
}

/// A user who may only send cannot list timers, but can recall them.
planned_change plan_unseen_recall(admin& cluster, const std::string& id, const failure& why) {
  change_plan plan{"recall message " + id, {{"message " + id, {}, "delivery", "unknown", "never"}}};
  plan.losses.push_back({.kind = "scheduled",
                         .text = "scheduled messages will never be delivered",
                         .detail = why.sentence});
  return {std::move(plan), [&cluster, id] {
            const auto recalled = cluster.recall_message(id);
            if (!recalled) return failed_request(recalled.error());
            change_result outcome;
            add_recalled(outcome, id, *recalled);
            return outcome;
          }};
}

/// The timer of a recalled message stays until its time, so a repeat is told from a wrong id.
planned_change plan_repeated_recall(admin& cluster, const recall_request& request,
                                    const std::vector<list_gap>& gaps) {
  const auto timer = cluster.view_message(request.id, request.topic);
  const auto recalled = timer ? administration::delivery_of_timer(*timer) : message_recalled{};
  if (!gaps.empty() || !timer || recalled.due <= system_wall_clock()())
    administration::refuse_not_found("no message with the id " + request.id
                                       + " is waiting for a scheduled delivery time",
                                     unreachable_in(gaps));
  change_plan plan{"recall message " + timer->msg_id()};
  plan.warnings.emplace_back("it is no longer scheduled");
  return {std::move(plan), [id = timer->msg_id(), recalled] {
            change_result outcome;
            add_recalled(outcome, id, recalled, "was already recalled or deleted");
            return outcome;
          }};
}

change_plan recall_plan_of(const recall_request& request, const recall_survey& seen) {
  change_plan plan{request.id.empty() ? "recall the messages of topic " + request.topic.value
                                          + " with the key " + request.key
                                      : "recall message " + seen.query.key,
                   seen.steps};
  if (const auto more = seen.count - std::ssize(seen.steps); more > 0)
    plan.steps.push_back({grouped(more) + " more messages", {}, "delivery", "scheduled", "never"});
  plan.losses.push_back({"scheduled",
                         seen.count == 1 ? "scheduled message will never be delivered"
                                         : "scheduled messages will never be delivered",
                         seen.count});
  if (seen.fixed > 0)
    plan.warnings.push_back("messages that wait on a delay level, or are retries, cannot be "
                            "recalled: "
                            + grouped(seen.fixed));
  if (request.id.empty()) add_absent(plan, unreachable_in(seen.gaps), recall_gap);
  for (const auto& [broker, position] : seen.newest)
    plan.assumptions["newest on " + broker] = std::to_string(position);
  return plan;
}

} // namespace

planned_change plan_recall(admin& cluster, const recall_request& request) {
  if (request.id.empty() == request.key.empty()
      || (request.id.empty() && request.topic.value.empty()))
    refuse(errc::invalid_parameter, "specify which messages: an id, or a topic and a key");
  recall_survey seen;
  try {
    for (const auto& key : request.id.empty() ? std::vector{request.key}
                                              : administration::spellings_of_id(request.id))
      if (seen.newest.empty()) seen = survey_recall(requests_of(cluster), request, key);
  } catch (const refused& end) {
    if (end.why.code != errc::no_permission || request.id.empty()) throw;
    return plan_unseen_recall(cluster, administration::spellings_of_id(request.id).front(),
                              end.why);
  }
  if (seen.newest.empty() && !request.id.empty())
    return plan_repeated_recall(cluster, request, seen.gaps);
  if (seen.newest.empty())
    administration::refuse_not_found("nothing found: no such message is scheduled",
                                     unreachable_in(seen.gaps));
  if (seen.count == 0 && seen.gaps.empty())
    refuse(errc::invalid_parameter,
           request.id.empty()
             ? "the messages with this key cannot be recalled: they wait on a delay level, or are "
               "retries"
             : "message " + seen.query.key
                 + " cannot be recalled: it waits on a delay level, or is a retry");
  return {recall_plan_of(request, seen),
          [&cluster, request, seen] { return recall_surveyed(cluster, request, seen); }};
}

} // namespace cafmq
