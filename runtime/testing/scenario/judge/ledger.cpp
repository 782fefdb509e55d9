#include "runtime/testing/scenario/judge/ledger.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "messages/names.hpp"
#include "runtime/testing/scenario/judge/calendar.hpp"
#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;
using fact = audit_entry::kind;

/// The shortest value that a retention setting, in hours, has at any time.
story_time shortest_retention(const story& of, std::string_view key, std::chrono::hours usual) {
  auto shortest = story_time::max();
  for (const auto& value : values_of(of, key))
    shortest =
      std::min<story_time>(shortest, value.empty() ? usual : std::chrono::hours{std::stoll(value)});
  return shortest;
}

/// Who must get each message once: a group, or a consumer that broadcasts.
std::string_view recipient_of(const client_role& consumer) {
  const auto& member = std::get<member_role>(consumer.does);
  return member.broadcasting ? consumer.name : member.group;
}

class accountant {
public:
  accountant(const story& of, const chronicle& run)
      : story_(of), run_(run), calendar_(run),
        retention_(shortest_retention(of, "fileReservedTime", 72h)),
        letter_retention_(shortest_retention(of, "deadLetterReservedTime", 30 * 24h)) {
    for (const auto& client : of.clients) {
      clients_[client.name] = &client;
      if (std::holds_alternative<member_role>(client.does))
        recipients_[recipient_of(client)].push_back(&client);
    }
    for (const auto& one : run.events)
      if (one.what <= happening::thawed || one.what == happening::leads)
        lives_.push_back(&one);
      else if (!one.message.empty())
        events_[one.message].push_back(&one);
    for (const auto& one : run.end.audit)
      if (!one.message.empty()) audit_[one.message].push_back(&one);
  }

  std::vector<ledger_entry> account() {
    std::vector<ledger_entry> ledger;
    for (const auto& one : run_.events) {
      if (one.what != happening::acknowledged || !is_safe(one)) continue;
      for (const auto& [recipient, consumers] : recipients_)
        if (auto entry = entry_for(one, consumers)) {
          decide(*entry);
          ledger.push_back(std::move(*entry));
        }
    }
    return ledger;
  }

private:
  /// Another status than SEND_OK says that a failover may lose it. It also rolls a transaction
  /// back.
  bool is_safe(const event& receipt) const {
    const auto& sender = std::get<sender_role>(clients_.at(receipt.who)->does);
    const auto joins_later = [&](const step& one) {
      return one.what == deed::join_controllers && one.at > receipt.at;
    };
    const bool has_fixed_master =
      story_.controllers == 0 || std::ranges::any_of(story_.steps, joins_later);
    return receipt.text.empty() || (has_fixed_master && !sender.transactions);
  }

  std::optional<ledger_entry> entry_for(const event& receipt,
                                        const std::vector<const client_role*>& consumers) {
    const auto& events = events_[receipt.message];
    ledger_entry entry{events.front(), &receipt, clients_.at(receipt.who), consumers.front()};
    const auto wants_all = [&](const client_role* one) {
      const auto& member = std::get<member_role>(one->does);
      return member.topic == entry.sender().topic && member.tags == "*" && member.filter.empty();
    };
    if (!std::ranges::all_of(consumers, wants_all)) return std::nullopt;
    for (const auto* one : events)
      if (std::ranges::count(consumers, clients_.at(one->who)) > 0) entry.deliveries.push_back(one);
    for (const auto* one : audit_[receipt.message])
      if (one->who.empty() || one->who == entry.member().group) entry.audit.push_back(one);
    return entry;
  }

  void decide(ledger_entry& entry) const {
    const auto end = [&](disposition result, const auto* by) {
      if (by == nullptr || entry.result != disposition::lost) return;
      entry.result = result;
      entry.finished_at = by->at;
    };
    const auto& sender = entry.sender();
    if (sender.transactions && !sender.is_undecided
        && end_of(number_of(entry.sent->message)) == transaction_state::rollback)
      end(disposition::rolled_back, entry.acknowledged);
    end(disposition::consumed, entry.first(happening::consumed));
    if (entry.member().broadcasting) end(disposition::consumed, entry.first(happening::failed));
    end(disposition::recalled, entry.first(fact::recalled));
    end(disposition::recalled, entry.first(fact::recall_unknown));
    end(disposition::dead_lettered, entry.first(fact::dead_letter));
    end(disposition::waiting, entry.first(fact::parked));
    end(disposition::expired, expiry_of(entry));
    end(disposition::expired, outlives_own_retention(entry) ? entry.acknowledged : nullptr);
    end(disposition::destroyed, entry.first(fact::destroyed));
    if (entry.result != disposition::lost) return;
    if (is_beyond_guarantees(entry))
      end(disposition::destroyed, entry.acknowledged);
    else if (!run_.end.is_quiet || is_still_invisible(entry))
      entry.result = disposition::waiting; // another check reports a cluster that is not quiet
    else
      entry.why_lost = loss_of(entry);
  }

  // -- retention ----------------------------------------------------------------------------------
  /// The removal that the retention rules allow; null if there is none.
  const audit_entry* expiry_of(const ledger_entry& entry) const {
    const auto letter_topic = dead_letter_topic_of({entry.member().group}).value;
    const bool is_owed = is_popped_for_good(entry) || has_retry(entry);
    for (const auto* one : entry.audit) {
      if (one->what != fact::removed) continue;
      if (one->place.topic == letter_topic && age_as_letter(entry, one->at) >= letter_retention_)
        return one;
      if (one->place.topic == entry.sender().topic && !is_owed
          && age_in_queue(entry, one->at) >= retention_of(entry))
        return one;
    }
    return nullptr;
  }

  /// A topic with a retention of its own hides messages before their records are removed.
  bool outlives_own_retention(const ledger_entry& entry) const {
    const auto age = age_in_queue(entry, run_.events.back().at);
    return !is_popped_for_good(entry) && !has_retry(entry)
           && std::ranges::any_of(story_.steps, [&](const step& one) {
                return one.what == deed::retain && one.topic == entry.sender().topic
                       && one.by.count() > 0 && age >= one.by;
              });
  }

  /// The shortest that its topic has had. That of the brokers counts too, unless a step at the
  /// beginning has replaced it and no store has lost that change.
  story_time retention_of(const ledger_entry& entry) const {
    const auto undoes = [](const step& one) { return loses_metadata(one.what); };
    const auto fails = [&](const event& one) {
      return one.what == happening::step_done && one.step >= 0
             && story_.steps[static_cast<std::size_t>(one.step)].what == deed::retain
             && one.text.find(", but: ") != std::string::npos;
    };
    auto shortest = story_time::max();
    bool is_replaced = false;
    for (const auto& one : story_.steps) {
      if (one.what != deed::retain || one.topic != entry.sender().topic) continue;
      shortest = std::min<story_time>(shortest, one.by.count() > 0 ? one.by : retention_);
      is_replaced |= one.at == story_time{0};
    }
    const bool holds = is_replaced && std::ranges::none_of(story_.steps, undoes)
                       && std::ranges::none_of(run_.events, fails);
    return holds ? shortest : std::min(shortest, retention_);
  }

  /// A broker has stored a retry or a dead letter of it.
  static bool has_retry(const ledger_entry& entry) {
    return std::ranges::any_of(entry.audit, [](const auto* one) { return !one->who.empty(); });
  }

  /// At most. A timer may fire early if a clock was moved.
  story_time age_in_queue(const ledger_entry& entry, story_time at) const {
    const auto age = calendar_.between(entry.sent->at, at) + unseen_clock_jumps(at);
    const bool is_timer = delay_property(entry.sender().delay).first != property::delay;
    return is_timer && !has_step(story_, {deed::move_clock}) ? age - entry.sender().delay : age;
  }

  /// At most, since it was dead-lettered last. Zero if it was resent and did not fail again.
  story_time age_as_letter(const ledger_entry& entry, story_time at) const {
    story_time resent{0};
    for (const auto* one : entry.audit)
      if (one->what == fact::resent) resent = one->at;
    for (const auto* one : entry.deliveries)
      if (one->what != happening::consumed && one->at >= resent && one->at <= at)
        return calendar_.between(one->at, at) + unseen_clock_jumps(at);
    return {};
  }

  /// A broker that starts cannot tell a jump of its clock from the time that it was stopped. Nor
  /// can a replica know that the clock of the one that has stored a record was behind.
  story_time unseen_clock_jumps(story_time until) const {
    story_time total{0};
    for (const auto& jump : story_.steps) {
      const auto restarts = [&](const event* one) {
        return one->what == happening::started && one->at >= jump.at && one->at <= until
               && std::ranges::count(jump.who, one->who) > 0;
      };
      if (jump.what != deed::move_clock) continue;
      const auto backdates = [&](const event* one) {
        return one->what == happening::leads && one->at <= until && jump.by < 0s
               && std::ranges::count(jump.who, one->who) > 0;
      };
      if (std::ranges::any_of(lives_, restarts) || std::ranges::any_of(lives_, backdates))
        total += std::chrono::abs(jump.by);
    }
    return total;
  }

  /// The time for which a broker is frozen does not count.
  story_time pop_saved_by(story_time at) const {
    constexpr auto handed_over = 1100ms; // the group's two delays before it saves
    story_time saved =
      at + handed_over
      + milliseconds_in(story_.brokers.front().settings, "flushConsumerOffsetInterval", 5s);
    for (auto one = lives_.begin(); one != lives_.end() && (*one)->at <= saved; ++one) {
      const auto& frozen = **one;
      if (frozen.what != happening::frozen || frozen.at < at
          || broker_name_of(story_, frozen.who).empty())
        continue;
      const auto next = std::ranges::find(one + 1, lives_.end(), frozen.who, &event::who);
      if (next != lives_.end()) saved += (*next)->at - frozen.at;
    }
    return saved;
  }

  /// It was popped, and nothing can have made the broker forget that: pops are saved with the
  /// offsets, and a reset discards them. A replica that stops before it has a pop may be elected,
  /// and a master that freezes cannot pass it on.
  bool is_popped_for_good(const ledger_entry& entry) const {
    const auto pop = std::ranges::find_if(
      entry.deliveries, [](const event* one) { return one->text == popped_text; });
    if (pop == entry.deliveries.end()) return false;
    const auto at = (*pop)->at;
    if (age_in_queue(entry, at) >= retention_of(entry))
      return false; // it may be deleted at any moment
    const auto saved = pop_saved_by(at);
    const auto interrupts = [&](const event* one) {
      return one->at >= at && one->at <= saved && !clients_.contains(one->who)
             && (one->what == happening::killed || one->what == happening::leads
                 || (one->what == happening::stopped && story_.controllers > 0)
                 || (one->what == happening::frozen
                     && members_of(story_, broker_name_of(story_, one->who)).size() > 1));
    };
    const auto discards = [&](const step& one) {
      return one.what == deed::replay || one.what == deed::fill_disk
             || (one.at >= at && loses_metadata(one.what));
    };
    return std::ranges::none_of(lives_, interrupts) && std::ranges::none_of(story_.steps, discards);
  }

  /// A pop whose response was lost hides it for hours. The group's offset must not have passed it.
  bool is_still_invisible(const ledger_entry& entry) const {
    if (entry.deliveries.empty() || entry.member().pops < 1h) return false;
    const auto& place = entry.deliveries.back()->place;
    return std::ranges::any_of(run_.end.positions, [&](const group_position& one) {
      return one.group == entry.member().group && one.committed == place;
    });
  }

  // -- documented limits --------------------------------------------------------------------------
  bool is_beyond_guarantees(const ledger_entry& entry) const {
    const auto removes_queue = [&](const step& one) {
      return one.topic == entry.sender().topic
             && (one.what == deed::delete_topic
                   ? one.at + 3s >= entry.sent->at
                   : one.what == deed::change_topic && entry.member().broadcasting);
    };
    return std::ranges::any_of(story_.steps, removes_queue) || precedes_group(entry)
           || reuses_offset(entry);
  }

  /// A group that starts at the last offset does not get earlier messages.
  bool precedes_group(const ledger_entry& entry) const {
    const auto start = setting(entry.consumer->settings, "consumeFromWhere");
    if (start.empty() || start == "CONSUME_FROM_FIRST_OFFSET") return false;
    if (has_step(story_, {deed::restore}) && story_.brokers.size() == broker_names(story_).size())
      return true; // the backup may be older than the group
    const auto& consumers = recipients_.at(recipient_of(*entry.consumer));
    if (is_unknown_to_master(consumers, entry.sent->at)) return true;
    return std::ranges::none_of(lives_, [&](const event* one) {
      return one->what == happening::started && one->at + 500ms <= entry.sent->at
             && std::ranges::count(consumers, one->who, &client_role::name) > 0;
    });
  }

  /// The master began with an empty store and without its replicas' offsets, and none of these
  /// consumers has run since.
  bool is_unknown_to_master(const std::vector<const client_role*>& consumers, story_time at) const {
    constexpr auto joining = 2s; // until the next heartbeat
    const auto began = std::ranges::find_if(run_.end.audit, [&](const audit_entry& one) {
      const auto wipes = [&](const step& it) {
        return it.what == deed::wipe_disk && it.at == one.at;
      };
      return one.what == fact::unrelated_log
             || (one.what == fact::destroyed && std::ranges::any_of(story_.steps, wipes));
    });
    if (began == run_.end.audit.end() || began->at > at + 3s) return false;
    return std::ranges::all_of(consumers, [&](const client_role* consumer) {
      const event* last = nullptr;
      for (const auto* one : lives_)
        if (one->who == consumer->name && one->at + 500ms <= at) last = one;
      return last == nullptr
             || (last->what != happening::started && last->at <= began->at + joining);
    });
  }

  /// Offsets are reused after a log was truncated. Remoting consumers cannot notice that, and after
  /// a restore no consumer can.
  bool reuses_offset(const ledger_entry& entry) const {
    const auto& consumers = recipients_.at(recipient_of(*entry.consumer));
    const auto is_remoting = [](const client_role* one) { return uses_remoting(*one); };
    if (std::ranges::none_of(consumers, is_remoting) && !has_step(story_, {deed::restore}))
      return false;
    std::vector<message_place> places;
    for (const auto* one : entry.audit)
      places.push_back(one->place);
    for (const auto& one : run_.end.messages)
      if (one.message == entry.sent->message) places.push_back(one.place);
    const auto& sender = entry.sender();
    const bool is_direct = !sender.transactions && sender.delay == 0s && sender.delay_level == 0;
    for (const auto* one : events_.at(entry.sent->message))
      if (one->what == happening::begun || (one == entry.acknowledged && is_direct))
        places.push_back(one->place);
    const auto had_other = [&](const auto& one) {
      return one.message != entry.sent->message && std::ranges::count(places, one.place) > 0;
    };
    const auto was_given_up = [&](const audit_entry& one) {
      const bool had_expired = one.what == fact::removed && has_step(story_, {deed::restore});
      return (one.what == fact::destroyed || one.what == fact::set_aside || had_expired)
             && had_other(one);
    };
    const auto was_consumed = [&](const event& one) {
      return one.what == happening::begun && had_other(one)
             && std::ranges::count(consumers, one.who, &client_role::name) > 0;
    };
    return std::ranges::any_of(run_.end.audit, was_given_up)
           || (has_step(story_, {deed::wipe_disk})
               && std::ranges::any_of(run_.events, was_consumed));
  }

  std::string loss_of(const ledger_entry& entry) const {
    std::string text = entry.deliveries.empty()
                         ? "it was never delivered"
                         : "it was last delivered at " + moment_text(entry.deliveries.back()->at);
    if (entry.first(fact::resent) != nullptr) text += ", it was resent as a dead letter";
    for (auto one = entry.audit.rbegin(); one != entry.audit.rend(); ++one)
      if ((*one)->what == fact::removed)
        return text + ", and its last record, in " + (*one)->place.topic + ", was removed at "
               + moment_text((*one)->at);
    return text;
  }

  const story& story_;
  const chronicle& run_;
  calendar calendar_;
  story_time retention_;
  story_time letter_retention_;
  std::map<std::string_view, const client_role*> clients_;
  std::map<std::string_view, std::vector<const client_role*>> recipients_;
  std::vector<const event*> lives_; ///< of processes, and changes of the master
  std::map<std::string_view, std::vector<const event*>> events_;      ///< by message
  std::map<std::string_view, std::vector<const audit_entry*>> audit_; ///< by message
};

} // namespace

const event* ledger_entry::first(happening what) const {
  const auto found = std::ranges::find(deliveries, what, &event::what);
  return found == deliveries.end() ? nullptr : *found;
}

const audit_entry* ledger_entry::first(audit_entry::kind what) const {
  const auto found = std::ranges::find(audit, what, &audit_entry::what);
  return found == audit.end() ? nullptr : *found;
}

std::vector<ledger_entry> make_ledger(const story& of, const chronicle& run) {
  return accountant{of, run}.account();
}

} // namespace cafmq::scenario
