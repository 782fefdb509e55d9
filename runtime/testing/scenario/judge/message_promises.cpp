#include <algorithm>
#include <set>
#include <vector>

#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

bool reopens_lane(const story& of) {
  const auto closed = std::ranges::find(of.steps, deed::close_lane, &step::what);
  return std::ranges::count(closed, of.steps.end(), deed::set_lane, &step::what) > 0;
}

/// After a deploy, only the remaining members say what the group reads.
bool is_still_selected(const evidence& seen, const audience& group, const message_fate& message,
                       story_time at) {
  const auto selects = [&](const audience::subscriber& one) {
    return subscribes_to(*one.role, seen.role_of(message), number_of(message.name));
  };
  if (group.is_retired) return false;
  return std::ranges::all_of(group.subscribers, selects)
         || std::ranges::any_of(group.subscribers, [&](const auto& one) {
              return one.since && *one.since <= at && selects(one);
            });
}

/// Whether the master that made a reset at this time can have lacked the delivered record. Each
/// replica deletes its own segments, so a later master may still have it.
bool was_missed_by_reset(const evidence& seen, const seen_event& delivery, story_time at) {
  if (delivery.queue == unknown) return false;
  const auto& queue = seen.queue(delivery.queue);
  return delivery.offset < queue.begin
         || seen.replicas.master_at(queue.broker, at)
              != seen.replicas.master_at(queue.broker, seen.run.healed);
}

} // namespace

verdict replays_bring_everything_again(const evidence& seen) {
  finding missing;
  const retention_rules retention{seen.of, seen.run};
  const bool has_any_tier = std::ranges::any_of(values_of(seen.of, "tieredStoreFilePath"),
                                                [](const auto& path) { return !path.empty(); });
  for (const auto& step : seen.of.steps) {
    const auto leaves_it_out = [&](const event& one) {
      return one.step == &step - seen.of.steps.data() && reports_failed_step(one);
    };
    if (step.what != deed::replay || std::ranges::any_of(seen.run.events, leaves_it_out)) continue;
    for (std::size_t who = 0; who < seen.audiences.size(); ++who) {
      const auto& one = seen.audiences[who];
      if (one.group != step.who.front() || one.is_choosy || !one.member.empty()) continue;
      // What a closed lane has handed over is the lane's again once it is reopened.
      if (one.has_lanes && reopens_lane(seen.of)) continue;
      std::set<std::int32_t> again, expired;
      for (const auto& event : seen.events) {
        if (event.what != happening::begun || event.message == unknown
            || seen.audience_of[static_cast<std::size_t>(event.process)]
                 != static_cast<std::int32_t>(who))
          continue;
        // In a tier, an expired message can return until its object is deleted.
        const bool may_be_gone = has_any_tier || was_missed_by_reset(seen, event, step.at);
        if (event.at >= step.at)
          again.insert(event.message);
        else if (may_be_gone
                 && retention.may_expire_if_consumed(one.topic, seen.message(event.message).sent_at,
                                                     step.at))
          expired.insert(event.message);
      }
      for (std::size_t i = 0; i < seen.messages.size(); ++i) {
        const auto done_at = one.deliveries[i].done_at;
        if (done_at.count() < 0 || done_at > step.at || seen.messages[i].copies == 0
            || expired.contains(static_cast<std::int32_t>(i))
            || !is_still_selected(seen, one, seen.messages[i], step.at))
          continue;
        missing.examine();
        if (again.contains(static_cast<std::int32_t>(i))
            || missing.excuses(seen.of, seen.replicas.left_behind(step.at, seen.run.healed)))
          continue;
        missing.add(step.at, one.group, [&] {
          return std::string{one.group} + " was reset at " + moment_text(step.at)
                 + ", but did not get message " + std::string{seen.messages[i].name} + " again";
        });
      }
    }
  }
  return missing.as("groups that are moved back get everything again");
}

namespace {

/// A redelivery goes to any member once those that select its message have gone. A pop's first
/// delivery may have reached no listener.
bool may_be_orphaned_retry(const evidence& seen, const client_role& consumer,
                           const seen_event& delivery) {
  const auto& own = std::get<member_role>(consumer.does);
  const auto& message = seen.message(delivery.message);
  bool is_selected = false;
  bool is_repeated = own.pops.count() > 0 || uses_grpc(consumer);
  for (const auto& group : seen.audiences) {
    if (group.group != own.group) continue;
    const auto first = group.deliveries[static_cast<std::size_t>(delivery.message)].begun_at;
    is_repeated |= first.count() >= 0 && first < delivery.at;
    for (const auto& one : group.subscribers) {
      if (!subscribes_to(*one.role, seen.role_of(message), number_of(message.name))) continue;
      if (one.since && *one.since <= message.sent_at) return false;
      is_selected = true;
    }
  }
  return is_selected && is_repeated;
}

} // namespace

verdict filters_pass_what_they_should(const evidence& seen) {
  finding wrong;
  for (const auto& one : seen.audiences)
    for (std::size_t i = 0; one.has_filter() && i < seen.messages.size(); ++i)
      if (!one.subscribers.empty() || !seen.is_wanted(one, seen.messages[i])) wrong.examine();
  for (const auto& event : seen.events) {
    const auto client = static_cast<std::size_t>(event.process);
    if (event.what != happening::begun || event.message == unknown
        || client >= seen.audience_of.size() || seen.audience_of[client] == unknown)
      continue;
    const auto& group = seen.audiences[static_cast<std::size_t>(seen.audience_of[client])];
    const auto& own = seen.of.clients[client];
    const auto& message = seen.message(event.message);
    if (!group.has_filter()
        || subscribes_to(std::get<member_role>(own.does), seen.role_of(message),
                         number_of(message.name))
        || may_be_orphaned_retry(seen, own, event))
      continue;
    wrong.add(event.at, group.group, [&] {
      return own.name + " of group " + std::string{group.group} + " got message "
             + std::string{message.name} + ", which does not match its filter";
    });
  }
  return wrong.as("filters pass only what is wanted");
}

verdict questions_are_answered(const evidence& seen) {
  finding open;
  constexpr std::chrono::seconds recovery{30}; // until the next heartbeat and route poll
  std::vector<std::string_view> clients;
  clients.reserve(seen.of.clients.size());
  for (const auto& one : seen.of.clients)
    clients.emplace_back(one.name);
  for (const auto& message : seen.messages) {
    const auto& sender =
      std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(message.sender)].does);
    if (sender.asks.count() == 0) continue;
    open.examine();
    if (message.outcome == send_outcome::acknowledged) continue;
    if (seen.faults.concern(clients, message.sent_at - recovery, seen.send_ended(message))
        && open.excuses(seen.of, allowance::unanswered_request))
      continue;
    open.add(message.sent_at, seen.processes[message.sender], [&] {
      return "request " + std::string{message.name} + ", sent at " + moment_text(message.sent_at)
             + ", got no reply";
    });
  }
  return open.as("questions are answered");
}

verdict only_what_was_accepted_is_stored(const evidence& seen) {
  finding wrong;
  for (const auto& message : seen.messages)
    if (message.outcome == send_outcome::refused && message.copies > 0)
      wrong.add(message.told_at, seen.processes[message.sender], [&] {
        return "message " + std::string{message.name} + " was refused at "
               + moment_text(message.told_at) + " and is stored";
      });
  for (const auto* stored : seen.strangers) {
    const auto& place = stored->place;
    const auto has_expired = [&](const audit_entry& one) {
      return one.what == audit_entry::kind::removed && one.place == place;
    };
    // The ledger checks its age.
    if (stored->message.empty() && std::ranges::any_of(seen.run.end.audit, has_expired)) continue;
    const bool may_be_damaged =
      stored->message.empty() && std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
        return loss.broker == place.broker && loss.what != deed::wipe_disk;
      });
    if (may_be_damaged && wrong.excuses(seen.of, allowance::corrupt_record)) continue;
    wrong.add(seen.run.healed, place.broker, [&] {
      const auto where = place_text(
        {.topic = place.topic, .broker = place.broker, .number = place.queue}, place.offset);
      return stored->message.empty()
               ? "the record at " + where + " is unreadable, and no allowance applies"
               : "message " + stored->message + " is at " + where + ", but no producer sent it";
    });
  }
  wrong.examine(std::ssize(seen.run.end.messages));
  return wrong.as("only what was accepted is stored");
}

} // namespace cafmq::scenario
