#include "runtime/testing/scenario/judge/expectations.hpp"

#include <algorithm>
#include <map>

#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/ledger.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"
#include "runtime/testing/scenario/judge/run_summary.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

/// A transaction is also rolled back if its receipt is not SEND_OK.
bool is_to_be_delivered(const evidence& seen, const message_fate& message) {
  if (message.has_transaction)
    return message.is_confirmed() && seen.decision_of(message) == transaction_state::commit;
  return std::ranges::none_of(message.audit, [](const audit_entry* one) {
    return one->what == audit_entry::kind::recalled
           || one->what == audit_entry::kind::recall_unknown;
  });
}

story_time delay_of(const evidence& seen, const message_fate& message) {
  return message.observed != nullptr ? message.delay
                                     : shortest_delay(seen.of, seen.role_of(message));
}

/// Calls `visit(message, delivery, audience)` for each acknowledged message that a group, or each
/// of its members that get everything for themselves, can have: filters are not applied.
template <class Visit>
void each_delivery(const evidence& seen, const std::string& group, const Visit& visit) {
  for (const auto& one : seen.audiences) {
    if (one.group != group) continue;
    for (std::size_t i = 0; i < seen.messages.size(); ++i) {
      const auto& message = seen.messages[i];
      if (message.outcome == send_outcome::acknowledged && seen.role_of(message).topic == one.topic
          && is_to_be_delivered(seen, message))
        visit(message, one.deliveries[i], one);
    }
  }
}

/// Which messages a group must get, by its filters and the retention. A run does not wait for all
/// that is pending for a program.
class owed_messages {
public:
  owed_messages(const evidence& seen, const std::string& group)
      : seen_(seen), retention_(seen.of, seen.run) {
    for (const auto& one : make_ledger(seen))
      if (one.group.group == group)
        is_excused_[{&one.group, &one.message}] =
          one.excused_by == allowance::retention
          || (one.result == disposition::waiting
              && one.first(audit_entry::kind::pending) != nullptr);
  }

  /// The ledger leaves out what was sent before the group's starting point.
  bool contains(const audience& group, const message_fate& message) const {
    if (const auto known = is_excused_.find({&group, &message}); known != is_excused_.end())
      return !known->second;
    return seen_.is_wanted(group, message)
           && (message.first(audit_entry::kind::removed) == nullptr
               || !retention_.may_expire_if_consumed(group.topic, message.sent_at,
                                                     seen_.run.healed));
  }

  /// Whether it counts as lag at that time, unless it is consumed.
  bool waits_at(const audience& group, const message_fate& message, story_time at) const {
    return seen_.is_wanted(group, message) && message.told_at + delay_of(seen_, message) <= at
           && (contains(group, message)
               || !retention_.may_expire_if_consumed(group.topic, message.sent_at, at));
  }

private:
  const evidence& seen_;
  retention_rules retention_;
  std::map<std::pair<const audience*, const message_fate*>, bool> is_excused_;
};

std::string reader_of(const audience& one) {
  return std::string{one.member.empty() ? one.group : one.member};
}

std::string told_text(const message_fate& message) {
  return "message " + std::string{message.name} + ", acknowledged at "
         + moment_text(message.told_at);
}

verdict consumes_everything(const evidence& seen, const std::string& group,
                            const owed_messages& owed) {
  finding missed;
  std::int64_t consumed = 0;
  each_delivery(seen, group, [&](const auto& message, const auto& delivery, const auto& one) {
    if (delivery.done_at.count() >= 0)
      ++consumed;
    else if (owed.contains(one, message))
      missed.add(message.told_at, group,
                 [&] { return reader_of(one) + " never consumed " + told_text(message); });
  });
  return missed.as(group + " consumes everything", grouped(consumed) + " messages");
}

/// The first time that each message was begun counts; an offset may get another message only when
/// the log has lost its end, and then order begins there.
verdict consumes_in_order(const evidence& seen, const std::string& group) {
  finding mixed;
  std::vector<std::vector<std::int32_t>> begun(seen.queues.size() * seen.audiences.size());
  std::vector<std::int64_t> newest(begun.size(), -1);
  const auto offsets_max = seen.offsets_max();
  for (const auto& event : seen.events) {
    if (event.what != happening::begun || event.queue == unknown || event.message == unknown
        || event.offset < 0 || event.offset > offsets_max
        || static_cast<std::size_t>(event.process) >= seen.audience_of.size())
      continue;
    const auto number = seen.audience_of[static_cast<std::size_t>(event.process)];
    if (number == unknown || seen.audiences[static_cast<std::size_t>(number)].group != group)
      continue;
    const auto place =
      static_cast<std::size_t>(number) * seen.queues.size() + static_cast<std::size_t>(event.queue);
    auto& known = begun[place];
    const auto index = static_cast<std::size_t>(event.offset);
    if (known.size() <= index) known.resize(index + 1 + index / 2, unknown);
    const auto before = std::exchange(known[index], event.message);
    if (before == event.message) continue; // a repeat
    if (before == unknown && event.offset < newest[place])
      mixed.add(event.at, seen.processes[event.process], [&] {
        return std::string{seen.processes[event.process]} + " started on message "
               + std::string{seen.message(event.message).name} + " at "
               + place_text(seen.queue(event.queue), event.offset) + " at " + moment_text(event.at)
               + ", after offset " + std::to_string(newest[place]);
      });
    newest[place] = before == unknown ? std::max(newest[place], event.offset) : event.offset;
  }
  return mixed.as(group + " consumes in order");
}

/// A message that comes again because its listener has failed is no repeat.
verdict repeats_at_most(const evidence& seen, const std::string& group, std::int64_t repeats_max) {
  finding repeated;
  std::int64_t count = 0;
  each_delivery(seen, group, [&](const auto& message, const auto& delivery, const auto& one) {
    const auto repeats = delivery.tries - 1 - delivery.failures;
    if (repeats <= 0) return;
    count += repeats;
    repeated.add(delivery.begun_at, group, [&] {
      return "message " + std::string{message.name} + " was delivered to " + reader_of(one) + " "
             + std::to_string(delivery.tries) + " times";
    });
  });
  auto promise = group + " gets at most " + std::to_string(repeats_max) + " messages again";
  const auto figure = std::to_string(count) + " repeats";
  if (count <= repeats_max) return {std::move(promise), true, figure};
  auto result = repeated.as(std::move(promise));
  result.detail = figure + ": " + result.detail;
  return result;
}

/// From a message's acknowledgement, or the end of its delay, until it is consumed. Those that
/// never are break `everything`.
verdict consumes_within(const evidence& seen, const std::string& group, story_time limit) {
  finding late;
  story_time slowest{0};
  each_delivery(seen, group, [&](const auto& message, const auto& delivery, const auto& one) {
    if (delivery.done_at.count() < 0) return;
    const auto waited = delivery.done_at - message.told_at - delay_of(seen, message);
    slowest = std::max(slowest, waited);
    if (waited > limit)
      late.add(message.told_at, group, [&] {
        return reader_of(one) + " consumed " + told_text(message) + ", " + length_text(waited)
               + " later";
      });
  });
  const auto figure = "the slowest took " + length_text(slowest);
  auto result = late.as(group + " consumes within " + seconds_text(limit), figure);
  if (!result.is_kept) result.detail += "; " + figure;
  return result;
}

verdict lag_at_most(const evidence& seen, const std::string& group, const owed_messages& owed,
                    std::int64_t lag_max) {
  finding waiting;
  std::int64_t lag = 0;
  const auto ended = seen.run.ended;
  each_delivery(seen, group, [&](const auto& message, const auto& delivery, const auto& one) {
    const bool is_done = delivery.done_at.count() >= 0 && delivery.done_at <= ended;
    if (is_done || !owed.waits_at(one, message, ended)) return;
    ++lag;
    waiting.add(message.told_at, group,
                [&] { return reader_of(one) + " has not consumed " + told_text(message); });
  });
  auto promise = group + " ends with a lag of at most " + std::to_string(lag_max);
  const auto figure = "lag " + std::to_string(lag);
  if (lag <= lag_max) return {std::move(promise), true, figure};
  auto result = waiting.as(std::move(promise));
  result.detail = figure + ": " + result.detail;
  return result;
}

verdict failed_at_most(const evidence& seen, const sender_expectation& expected,
                       std::int32_t sender) {
  finding failed;
  for (const auto& message : seen.messages) {
    const bool has_failed =
      message.outcome == send_outcome::refused || message.outcome == send_outcome::in_doubt;
    if (message.sender != sender || !has_failed) continue;
    failed.add(message.told_at, expected.client, [&] {
      return "message " + std::string{message.name}
             + (message.outcome == send_outcome::refused ? " was refused at "
                                                         : " has an unknown outcome since ")
             + moment_text(message.told_at);
    });
  }
  const auto sends = failed_sends(seen, sender);
  const auto sends_max = *expected.failed_max;
  auto promise = expected.client + " has at most " + std::to_string(sends_max) + " failed sends";
  const auto figure = std::to_string(sends) + " failed";
  if (sends <= sends_max) return {std::move(promise), true, figure};
  auto result = failed.as(std::move(promise));
  result.detail = figure + ": " + result.detail;
  return result;
}

/// Sends that were acknowledged with the words that no slave has them.
verdict uncopied_at_most(const evidence& seen, const sender_expectation& expected,
                         const sender_role& role, std::int32_t sender) {
  finding alone;
  std::int64_t messages = 0;
  for (const auto& message : seen.messages) {
    if (message.sender != sender || message.was_copied) continue;
    ++messages;
    alone.add(message.told_at, expected.client, [&] {
      return "no slave had message " + std::string{message.name} + " at "
             + moment_text(message.told_at);
    });
  }
  const auto batch = std::max(role.batch, 1);
  const auto sends = (messages + batch - 1) / batch;
  const auto sends_max = *expected.uncopied_max;
  auto promise =
    expected.client + " has at most " + std::to_string(sends_max) + " sends without a copy";
  const auto figure = std::to_string(sends) + " without";
  if (sends <= sends_max) return {std::move(promise), true, figure};
  auto result = alone.as(std::move(promise));
  result.detail = figure + ": " + result.detail;
  return result;
}

verdict pauses_at_most(const sender_expectation& expected, send_pause pause) {
  const auto [from, longest] = pause;
  const auto limit = story_time{*expected.pause_max};
  const auto figure = "the longest pause took " + length_text(longest)
                      + (longest.count() > 0 ? ", from " + moment_text(from) + " on" : "");
  verdict result{expected.client + " waits at most " + seconds_text(limit)
                   + " for an acknowledgement",
                 longest <= limit, figure};
  if (!result.is_kept) {
    result.at = from;
    result.who = expected.client;
  }
  return result;
}

verdict loses_at_most(const evidence& seen, const std::string& who, std::int64_t lost_max,
                      const std::set<const message_fate*>& lost) {
  verdict result{who + " loses at most " + std::to_string(lost_max) + " messages",
                 std::ssize(lost) <= lost_max, grouped(std::ssize(lost)) + " lost"};
  if (!result.is_kept) {
    result.detail += ", first " + told_text(**lost.begin());
    result.at = (*lost.begin())->told_at;
    result.who = who;
  } else if (std::ranges::count(seen.messages, send_outcome::acknowledged, &message_fate::outcome)
             == 0) {
    result.is_kept = false;
    result.detail = "no send was acknowledged, so this run cannot show that";
  }
  return result;
}

/// Those with SEND_OK that it has neither consumed nor has as dead letters.
std::set<const message_fate*> missed_by(const evidence& seen, const std::string& group,
                                        const owed_messages& owed) {
  std::set<const message_fate*> missed;
  const auto is_dead_letter = [&](const audit_entry* one) {
    return one->what == audit_entry::kind::dead_letter && one->who == group;
  };
  each_delivery(seen, group, [&](const auto& message, const auto& delivery, const auto& one) {
    const bool needed_resend = std::ranges::any_of(message.audit, [&](const audit_entry* fact) {
      return fact->what == audit_entry::kind::resent_truncated && fact->at <= delivery.begun_at;
    });
    if (message.is_confirmed() && owed.contains(one, message)
        && (delivery.done_at.count() < 0 || needed_resend)
        && std::ranges::none_of(message.audit, is_dead_letter))
      missed.insert(&message);
  });
  return missed;
}

} // namespace

std::vector<verdict> judge_group(const evidence& seen, const group_expectation& expected) {
  std::vector<verdict> verdicts;
  const auto& group = expected.group;
  const owed_messages owed{seen, group};
  if (expected.lost_max)
    verdicts.push_back(
      loses_at_most(seen, group, *expected.lost_max, missed_by(seen, group, owed)));
  else if (expected.everything)
    verdicts.push_back(consumes_everything(seen, group, owed));
  const bool has_received = std::ranges::any_of(seen.audiences, [&](const audience& one) {
    return one.group == group
           && std::ranges::any_of(one.deliveries, [](const auto& each) { return each.tries > 0; });
  });
  const auto add_for_deliveries = [&](const verdict& result) {
    verdicts.push_back(
      has_received || !result.is_kept ? result : unchecked(result, "it has received no message"));
  };
  if (expected.in_order) add_for_deliveries(consumes_in_order(seen, group));
  if (expected.repeats_max) add_for_deliveries(repeats_at_most(seen, group, *expected.repeats_max));
  if (expected.within) add_for_deliveries(consumes_within(seen, group, *expected.within));
  if (expected.lag_max) verdicts.push_back(lag_at_most(seen, group, owed, *expected.lag_max));
  if (std::ranges::count(seen.audiences, group, &audience::group) == 0)
    for (auto& one : verdicts)
      one = unchecked(one, "no consumer of this group reports its messages");
  return verdicts;
}

std::vector<verdict> judge_sender(const evidence& seen, const sender_expectation& expected,
                                  const std::set<std::string>& lost) {
  std::vector<verdict> verdicts;
  if (expected.lost_max) {
    std::set<const message_fate*> own;
    for (const auto& message : seen.messages) {
      const auto sender = seen.processes[message.sender];
      if (lost.contains(std::string{message.name})
          && (message.observed != nullptr
                ? std::string_view{observed_client_of(seen.run, sender)->program}
                : sender)
               == expected.client)
        own.insert(&message);
    }
    verdicts.push_back(loses_at_most(seen, expected.client, *expected.lost_max, own));
  }
  const auto client = std::ranges::find(seen.of.clients, expected.client, &client_role::name);
  const auto* role =
    client == seen.of.clients.end() ? nullptr : std::get_if<sender_role>(&client->does);
  if (role == nullptr) {
    if (expected.pause_max && seen.run.observed)
      verdicts.push_back(pauses_at_most(expected, seen.run.observed->pauses.at(expected.client)));
    return verdicts;
  }
  const auto number = static_cast<std::int32_t>(client - seen.of.clients.begin());
  if (expected.failed_max) verdicts.push_back(failed_at_most(seen, expected, number));
  if (expected.uncopied_max) verdicts.push_back(uncopied_at_most(seen, expected, *role, number));
  if (expected.pause_max) verdicts.push_back(pauses_at_most(expected, longest_pause(seen, number)));
  return verdicts;
}

} // namespace cafmq::scenario
