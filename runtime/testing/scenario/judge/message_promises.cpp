#include <algorithm>
#include <optional>
#include <vector>

#include "messages/codec/record.hpp"
#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/loss_rules.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/remoting_limits.hpp"
#include "runtime/testing/scenario/judge/timeout_rules.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using message_list = std::vector<const message_fate*>;

/// Takes those off `missing` that a torn disk may have lost: as many records as its bytes can have
/// touched, and only from the end of each queue.
void excuse_torn(const evidence& seen, const disk_loss& loss, message_list& missing,
                 finding& lost) {
  std::vector<std::int64_t> kept(seen.queues.size(),
                                 -1); // the newest offset of before that is left
  for (const auto& message : seen.messages)
    if (message.is_at_place && message.told_at <= loss.at) {
      auto& newest = kept[static_cast<std::size_t>(message.queue)];
      newest = std::max(newest, message.offset);
    }
  const auto record_bytes_min = static_cast<std::int64_t>(record_fixed_bytes_v1);
  auto touched = loss.amount > 0 ? loss.amount / record_bytes_min + 1 : 0;
  // The newest first. What was told later was sent before, and its answer was still on its way.
  std::ranges::sort(missing, {}, [&](const message_fate* message) {
    return std::pair{message->told_at > loss.at, -message->told_at};
  });
  std::erase_if(missing, [&](const message_fate* message) {
    if (message->sent_at > loss.at || !loss.touches(seen.queue(message->queue))
        || message->offset < kept[static_cast<std::size_t>(message->queue)])
      return false;
    return touched-- > 0 && lost.excuses(seen.of, allowance::torn_log);
  });
}

/// The same for damage: as many messages as bits were flipped, wherever they are.
void excuse_damaged(const evidence& seen, const disk_loss& loss, message_list& missing,
                    finding& lost) {
  auto flipped = loss.amount;
  std::erase_if(missing, [&](const message_fate* message) {
    return message->told_at <= loss.at && loss.touches(seen.queue(message->queue)) && flipped-- > 0
           && lost.excuses(seen.of, allowance::corrupt_record);
  });
}

/// Whether the group came later than a message whose queue was taken from the topic: nobody waited
/// for it. What it consumed before the topic was deleted and made again does not count: the broker
/// has forgotten it with the topic.
bool came_later(const evidence& seen, const audience& group, const message_fate& message) {
  story_time made{0};
  for (const auto& loss : seen.losses)
    if (loss.what == deed::delete_topic && loss.at <= message.sent_at
        && loss.touches(seen.queue(message.queue)))
      made = loss.at;
  return std::ranges::none_of(group.deliveries, [&](const audience::delivery& one) {
    return one.begun_at >= made && one.begun_at <= message.told_at;
  });
}

std::string lost_text(const evidence& seen, const message_fate& message) {
  const auto& queue = seen.queue(message.queue);
  auto text = "message " + std::string{message.name} + " was acknowledged at "
              + moment_text(message.told_at) + " and is not at "
              + place_text(queue, message.offset);
  if (const auto other = queue.at(message.offset); other >= 0)
    text += ": message " + std::string{seen.message(other).name} + " is there";
  else if (other == queue_fate::unreadable)
    text += ": the record there is unreadable";
  return text;
}

/// Whether its queue was taken from the topic. Then it is not there in the end, and must have been
/// consumed all the same.
bool went_with_its_queue(const evidence& seen, const message_fate& message) {
  if (message.outcome != send_outcome::acknowledged || message.queue == unknown) return false;
  const auto& queue = seen.queue(message.queue);
  bool is_gone = false;
  for (const auto& loss : seen.losses) {
    if (loss.at < message.sent_at || !loss.touches(queue)) continue;
    if (loss.what != deed::change_topic) return false; // it may have been lost before
    is_gone |= !queue.is_there && queue.number >= loss.amount;
  }
  return is_gone;
}

/// For a message whose gRPC receipt names an offset at which no queue has it.
std::optional<allowance> reason_to_be_nowhere(const evidence& seen, const message_fate& message) {
  for (const auto* one : message.audit)
    if (one->what == audit_entry::kind::destroyed)
      if (const auto why = reason_to_miss(*one, seen.of)) return why;
  for (const auto& loss : seen.losses)
    if (loss.what == deed::delete_topic && loss.topic == seen.role_of(message).topic
        && loss.at >= message.sent_at)
      return allowance::deleted_topic;
  return std::nullopt;
}

} // namespace

verdict nothing_acknowledged_is_lost(const evidence& seen) {
  finding lost;
  message_list missing;
  std::int64_t acknowledged = 0;
  std::int64_t excused = 0;
  for (const auto& message : seen.messages) {
    if (message.outcome != send_outcome::acknowledged
        || (message.queue == unknown && message.offset < 0))
      continue;
    ++acknowledged;
    if (message.is_at_place) continue;
    if (message.queue != unknown)
      missing.push_back(&message);
    else if (lost.excuses(seen.of, reason_to_be_nowhere(seen, message)))
      ++excused;
    else
      lost.add(message.told_at, seen.processes[message.sender], [&] {
        return "message " + std::string{message.name} + " was acknowledged at "
               + moment_text(message.told_at) + " and is in no queue at offset "
               + std::to_string(message.offset);
      });
  }
  if (!missing.empty()) {
    const auto all = std::ssize(missing);
    const loss_rules rules{seen};
    std::erase_if(missing, [&](const message_fate* one) {
      return lost.excuses(seen.of, rules.reason_to_be_gone(*one));
    });
    // Where there are slaves, these have what a torn or damaged disk has lost.
    for (const auto& loss : seen.losses)
      if (loss.what == deed::tear_disk && !seen.has_slaves(loss.broker))
        excuse_torn(seen, loss, missing, lost);
    for (const auto& loss : seen.losses)
      if (loss.what == deed::damage_disk && !seen.has_slaves(loss.broker))
        excuse_damaged(seen, loss, missing, lost);
    excused += all - std::ssize(missing);
  }
  for (const auto* message : missing)
    lost.add(message->told_at, seen.queue(message->queue).broker,
             [&] { return lost_text(seen, *message); });
  lost.examine(acknowledged);
  auto figure = grouped(acknowledged) + " acknowledged";
  if (excused > 0) figure += ", " + grouped(excused) + " of them covered by an allowance";
  return lost.as("nothing acknowledged is lost", figure);
}

/// A failed message is stored again for its group, and a disk fault may take that record.
std::optional<allowance> reason_to_lose_retry(const evidence& seen, const audience& group,
                                              const message_fate& message,
                                              const audience::delivery& delivery) {
  if (delivery.failures == 0) return std::nullopt;
  for (const auto* one : message.audit)
    if (one->what == audit_entry::kind::destroyed && one->who == group.group)
      if (const auto why = reason_to_miss(*one, seen.of)) return why;
  if (seen.may_hide_damage(seen.broker_of(message), delivery.begun_at))
    return allowance::lost_retry;
  return std::nullopt;
}

/// A pop whose response is lost or late counts as a delivery, so enough of them make a dead letter.
bool is_dead_by_lost_pops(const evidence& seen, const audience& group,
                          const message_fate& message) {
  return std::ranges::any_of(seen.run.end.audit,
                             [&](const audit_entry& one) {
                               return one.what == audit_entry::kind::dead_letter
                                      && one.who == group.group && one.message == message.name;
                             })
         && may_time_out(seen.of, {seen.of, seen.run}, group.group, message.sent_at)
         && group.pops.count() > 0;
}

verdict filters_pass_what_they_should(const evidence& seen) {
  finding wrong;
  for (const auto& one : seen.audiences)
    for (std::size_t i = 0; one.has_filter() && !one.is_choosy && i < seen.messages.size(); ++i) {
      const auto& message = seen.messages[i];
      if (seen.is_wanted(one, message)) continue;
      wrong.examine();
      if (one.deliveries[i].tries == 0) continue;
      wrong.add(one.deliveries[i].begun_at, one.group, [&] {
        return std::string{one.group} + " got message " + std::string{message.name}
               + ", which does not match its filter";
      });
    }
  return wrong.as("filters pass only what is wanted");
}

verdict questions_are_answered(const evidence& seen) {
  finding open;
  for (const auto& message : seen.messages) {
    const auto& sender =
      std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(message.sender)].does);
    if (sender.asks.count() == 0) continue;
    open.examine();
    if (message.outcome == send_outcome::acknowledged) continue;
    if (is_disturbed(seen.of, seen.send_ended(message))
        && open.excuses(seen.of, allowance::unanswered_request))
      continue;
    open.add(message.sent_at, seen.processes[message.sender], [&] {
      return "request " + std::string{message.name} + ", sent at " + moment_text(message.sent_at)
             + ", got no reply";
    });
  }
  return open.as("questions are answered");
}

/// Why a group may never have consumed a message that is stored.
std::optional<allowance> reason_to_skip(const evidence& seen, const audience& group,
                                        std::int32_t number) {
  const auto& message = seen.message(number);
  const auto& delivery = group.deliveries[static_cast<std::size_t>(number)];
  const bool broadcasts = !group.member.empty();
  if (broadcasts && delivery.tries > 0) return allowance::failed_broadcast; // C3
  // No broker knows how far a broadcasting consumer is, so a queue that goes does not wait for it.
  if (message.copies == 0 && (broadcasts || came_later(seen, group, message)))
    return allowance::removed_queue;
  if (is_dead_by_lost_pops(seen, group, message)) return allowance::timed_out_delivery;
  if (is_at_reused_offset(seen, group, number)) return allowance::reused_offset;
  return reason_to_lose_retry(seen, group, message, delivery);
}

verdict all_that_is_stored_is_consumed(const evidence& seen) {
  finding missed;
  for (const auto& message : seen.messages) {
    if (message.copies == 0 && !went_with_its_queue(seen, message)) continue;
    for (const auto& one : seen.audiences) {
      if (one.is_choosy || !one.is_there || !seen.is_wanted(one, message)) continue;
      missed.examine();
      const auto number = static_cast<std::int32_t>(&message - seen.messages.data());
      const auto& delivery = one.deliveries[static_cast<std::size_t>(number)];
      if (delivery.done_at.count() >= 0
          || missed.excuses(seen.of, reason_to_skip(seen, one, number)))
        continue;
      const auto who = one.member.empty() ? one.group : one.member;
      missed.add(message.sent_at, who, [&] {
        return std::string{who} + " never consumed message " + std::string{message.name}
               + ", sent at " + moment_text(message.sent_at);
      });
    }
  }
  return missed.as("all that is stored is consumed");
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
