#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/filter/property_filter.hpp"
#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/loss_rules.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/judge/remoting_limits.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using message_list = std::vector<const message_fate*>;

/// Takes those off `missing` that a torn disk may have lost: as many records as its bytes can have
/// touched, and only from the end of each queue.
void excuse_torn(const evidence& seen, const disk_loss& loss, message_list& missing) {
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
    return touched-- > 0;
  });
}

/// The same for damage: as many messages as bits were flipped, wherever they are.
void excuse_damaged(const evidence& seen, const disk_loss& loss, message_list& missing) {
  auto flipped = loss.amount;
  std::erase_if(missing, [&](const message_fate* message) {
    return message->told_at <= loss.at && loss.touches(seen.queue(message->queue)) && flipped-- > 0;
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
    text += ": what is there cannot be read";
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

/// A broker that answers nothing for a quarter of sendMsgTimeout is silent (send_batcher.hpp), and
/// all unanswered sends leave it together. Whether this message may have been one of them.
bool met_silence(const evidence& seen, const message_fate& message) {
  const auto& settings = seen.of.clients[static_cast<std::size_t>(message.sender)].settings;
  const auto broker_silence =
    milliseconds_in(settings, "sendMsgTimeout", std::chrono::seconds{3}) / 4;
  return std::ranges::any_of(seen.messages, [&](const message_fate& first) {
    return first.sender == message.sender && first.sent_at <= message.sent_at
           && first.told_at >= message.sent_at
           && std::min(first.told_at, message.told_at) - first.sent_at >= broker_silence;
  });
}

/// Without a majority of controllers masters hold their answers back.
bool loses_controllers(const evidence& seen) {
  std::set<std::int32_t> dead;
  return std::ranges::any_of(seen.events, [&](const seen_event& one) {
    if (!seen.processes[one.process].starts_with("controller-")) return false;
    if (one.what == happening::started) dead.erase(one.process);
    if (one.what == happening::killed || one.what == happening::lost_power)
      dead.insert(one.process);
    return 2 * std::ssize(dead) >= seen.of.controllers;
  });
}

/// How often something happened through which a sender cannot know what became of its messages.
struct send_disturbances {
  int deaths = 0;        ///< of brokers
  bool silences = false; ///< nobody has died, but answers did not come, or late

  explicit send_disturbances(const evidence& seen) {
    for (const auto& event : seen.events)
      if (event.what == happening::killed || event.what == happening::stopped
          || event.what == happening::lost_power)
        deaths +=
          std::ranges::count(seen.of.brokers, seen.processes[event.process],
                             [](const broker_role& one) -> std::string_view { return one.name; });
    silences = loses_controllers(seen) || std::ranges::any_of(seen.of.steps, [](const step& one) {
                 return one.what == deed::freeze || one.what == deed::cut || one.what == deed::delay
                        || one.what == deed::lose
                        || one.what == deed::slow_disk
                        // An earlier attempt is looked for among the messages of an hour.
                        || (one.what == deed::move_clock && one.by >= std::chrono::hours{1});
               });
  }
};

/// Whether nothing happened but that members came and closed, and topics came: then C2 holds.
bool is_undisturbed(const story& of) {
  const auto is_client = [&](const std::string& name) {
    return std::ranges::find(of.clients, name, &client_role::name) != of.clients.end();
  };
  return std::ranges::all_of(of.steps, [&](const step& one) {
    return one.what == deed::start || one.what == deed::create_topic
           || (one.what == deed::stop && std::ranges::all_of(one.who, is_client));
  });
}

} // namespace

verdict nothing_acknowledged_is_lost(const evidence& seen) {
  message_list missing;
  std::int64_t acknowledged = 0;
  std::int64_t excused = 0;
  for (const auto& message : seen.messages) {
    if (message.outcome != send_outcome::acknowledged || message.queue == unknown) continue;
    ++acknowledged;
    if (!message.is_at_place) missing.push_back(&message);
  }
  if (!missing.empty()) {
    const auto all = std::ssize(missing);
    const loss_rules rules{seen};
    std::erase_if(missing, [&](const message_fate* one) { return rules.may_be_gone(*one); });
    // Where there are slaves, these have what a torn or damaged disk has lost.
    for (const auto& loss : seen.losses)
      if (loss.what == deed::tear_disk && !seen.has_slaves(loss.broker))
        excuse_torn(seen, loss, missing);
    for (const auto& loss : seen.losses)
      if (loss.what == deed::damage_disk && !seen.has_slaves(loss.broker))
        excuse_damaged(seen, loss, missing);
    excused = all - std::ssize(missing);
  }
  finding lost;
  for (const auto* message : missing)
    lost.add(message->told_at, seen.queue(message->queue).broker,
             [&] { return lost_text(seen, *message); });
  auto figure = grouped(acknowledged) + " acknowledged";
  if (excused > 0) figure += ", " + grouped(excused) + " of them gone with a disk or a topic";
  return lost.as("nothing acknowledged is lost", figure);
}

/// A message that failed is stored a second time, for its group alone and where nobody looks in the
/// end. A disk that loses something may have had it there, and a slave that takes over may lack it.
bool may_have_lost_retry(const evidence& seen, const message_fate& message,
                         const audience::delivery& delivery) {
  if (delivery.failures == 0) return false;
  if (message.queue != unknown && seen.has_slaves(seen.queue(message.queue).broker)) return true;
  return std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
    const auto broker = std::ranges::find(seen.of.brokers, loss.disk, &broker_role::name);
    if (broker == seen.of.brokers.end() || loss.at < delivery.begun_at) return false;
    return loss.what != deed::power_cut
           || setting(broker->settings, "flushDiskType") != "SYNC_FLUSH";
  });
}

/// A pop whose response is lost or late counts as a delivery, so enough of them make a dead letter.
bool is_dead_by_lost_pops(const evidence& seen, const audience& group,
                          const message_fate& message) {
  return group.pops.count() > 0
         && std::ranges::any_of(seen.run.end.audit, [&](const audit_entry& one) {
              return one.what == audit_entry::kind::dead_letter && one.who == group.group
                     && one.message == message.name;
            });
}

/// What each audience wants, by the messages' numbers; none: everything.
std::vector<std::optional<property_filter>> filters_of(const evidence& seen) {
  std::vector<std::optional<property_filter>> all;
  for (const auto& one : seen.audiences) {
    auto& filter = all.emplace_back();
    if (one.filter.empty() || one.is_choosy) continue;
    if (auto read = property_filter::parse(one.filter)) filter = std::move(*read);
  }
  return all;
}

bool is_wanted(const std::optional<property_filter>& filter, const message_fate& message) {
  if (!filter) return true;
  std::string block;
  append_property(block, "number", std::to_string(number_of(message.name)));
  return filter->accepts(block);
}

verdict filters_pass_what_they_should(const evidence& seen) {
  finding wrong;
  const auto filters = filters_of(seen);
  for (std::size_t who = 0; who < filters.size(); ++who)
    for (std::size_t i = 0; filters[who] && i < seen.messages.size(); ++i) {
      const auto& message = seen.messages[i];
      const auto& one = seen.audiences[who];
      if (one.deliveries[i].tries == 0 || is_wanted(filters[who], message)) continue;
      wrong.add(one.deliveries[i].begun_at, one.group, [&] {
        return std::string{one.group} + " got message " + std::string{message.name}
               + ", which its filter does not want";
      });
    }
  return wrong.as("filters pass only what is wanted");
}

verdict questions_are_answered(const evidence& seen) {
  finding open;
  for (const auto& message : seen.messages) {
    const auto& sender =
      std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(message.sender)].does);
    if (sender.asks.count() == 0 || message.outcome == send_outcome::acknowledged) continue;
    if (!is_undisturbed(seen.of)) continue;
    open.add(message.sent_at, seen.processes[message.sender], [&] {
      return "question " + std::string{message.name} + ", asked at " + moment_text(message.sent_at)
             + ", has no answer";
    });
  }
  return open.as("questions are answered");
}

verdict all_that_is_stored_is_consumed(const evidence& seen) {
  finding missed;
  const auto filters = filters_of(seen);
  for (const auto& message : seen.messages) {
    if (message.copies == 0 && !went_with_its_queue(seen, message)) continue;
    const auto topic =
      std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(message.sender)].does).topic;
    for (const auto& one : seen.audiences) {
      if (one.topic != topic || one.is_choosy || !one.is_there) continue;
      const auto& filter = filters[static_cast<std::size_t>(&one - seen.audiences.data())];
      if (!is_wanted(filter, message)) continue;
      // No broker knows how far such a member is, so a queue that goes does not wait for it.
      if (message.copies == 0 && (!one.member.empty() || came_later(seen, one, message))) continue;
      const auto& delivery =
        one.deliveries[static_cast<std::size_t>(&message - seen.messages.data())];
      // C3: a member that gets everything for itself gets nothing again that it could not do.
      const bool has_it = (one.member.empty() ? delivery.done_at : delivery.begun_at).count() >= 0;
      if (has_it || may_have_lost_retry(seen, message, delivery)) continue;
      if (delivery.tries == 0 && is_dead_by_lost_pops(seen, one, message)) continue;
      if (is_at_reused_offset(seen, one,
                              static_cast<std::int32_t>(&message - seen.messages.data())))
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
    if (may_be_damaged) continue;
    wrong.add(seen.run.healed, place.broker, [&] {
      const auto where = place_text(
        {.topic = place.topic, .broker = place.broker, .number = place.queue}, place.offset);
      return stored->message.empty()
               ? "what is at " + where + " cannot be read, and no disk failed"
               : "message " + stored->message + " is at " + where + ", and nobody sent it";
    });
  }
  return wrong.as("only what was accepted is stored");
}

verdict each_message_is_stored_once(const evidence& seen) {
  finding twice;
  const send_disturbances disturbed{seen};
  // Bytes of an old connection may be read after the message was repeated (decision 0011).
  if (!disturbed.silences)
    for (const auto& message : seen.messages) {
      if (message.copies <= 1) continue;
      const auto& sender =
        std::get<sender_role>(seen.of.clients[static_cast<std::size_t>(message.sender)].does);
      const auto topic = std::ranges::find(seen.of.topics, sender.topic, &topic_role::name);
      // A step that changes a topic gives it to all brokers.
      const bool is_changed = std::ranges::any_of(
        seen.of.steps, [&](const step& one) { return one.topic == sender.topic; });
      const auto brokers = is_changed || topic == seen.of.topics.end() || topic->brokers.empty()
                             ? broker_names(seen.of).size()
                             : topic->brokers.size();
      // A message that may go to any queue leaves a broker that may have stored it, when that is
      // dead, or silent: on a busy machine it can be so without a fault.
      const bool waited = met_silence(seen, message);
      int copies_max =
        brokers > 1 && !sender.in_order ? 1 + disturbed.deaths + (waited ? 1 : 0) : 1;
      // Of a batch that was torn the first messages are left, and then all of them come again.
      const bool was_torn = std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
        return loss.at >= message.sent_at
               && (loss.what == deed::tear_disk || loss.what == deed::power_cut
                   || loss.what == deed::damage_disk);
      });
      if (was_torn && !sender.in_order) ++copies_max;
      if (message.copies > std::max(copies_max, 1 + remoting_resends(seen, message)))
        twice.add(message.sent_at, seen.processes[message.sender], [&] {
          return "message " + std::string{message.name} + ", sent at "
                 + moment_text(message.sent_at) + ", is stored " + std::to_string(message.copies)
                 + " times";
        });
    }
  return twice.as("each message is stored once");
}

verdict nothing_is_repeated_without_a_fault(const evidence& seen) {
  finding repeated;
  if (is_undisturbed(seen.of))
    for (const auto& one : seen.audiences)
      for (std::size_t i = 0; i < one.deliveries.size() && !one.may_repeat; ++i)
        if (const auto& delivery = one.deliveries[i];
            delivery.tries > 1 && !rebalance_may_repeat(seen, one))
          repeated.add(delivery.begun_at, one.group, [&] {
            return "message " + std::string{seen.messages[i].name} + " came to "
                   + std::string{one.group} + " " + std::to_string(delivery.tries) + " times";
          });
  return repeated.as("nothing comes twice without a fault");
}

} // namespace cafmq::scenario
