#include "runtime/testing/scenario/judge/loss_rules.hpp"

#include <algorithm>
#include <map>
#include <span>

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// A master that starts gives up a slave that it has not reached for so long, and a connection that
/// was healed needs a moment.
constexpr auto reunion_limit = 5s;

/// A damaged message is found and mended some time after a master has begun to lead.
constexpr auto healing_limit = 2s;

/// So long a member that has lost messages waits for others before it leads.
constexpr auto missing_patience = 30s;

bool is_sync_master(const story& of, const broker_role& broker) {
  return setting(settings_of(of, broker), "brokerRole") == "SYNC_MASTER";
}

allowance allowance_for(deed disk_fault) {
  switch (disk_fault) {
    case deed::power_cut: return allowance::unflushed;
    case deed::tear_disk: return allowance::torn_log;
    case deed::damage_disk: return allowance::corrupt_record;
    default: return allowance::lost_disk;
  }
}

} // namespace

loss_rules::loss_rules(const evidence& seen) : seen_(seen), retention_(seen.of, seen.run) {
  for (const auto& broker : seen.of.brokers) {
    const auto number = seen.processes.find(broker.name);
    if (number != unknown) disks_.push_back({&broker, number, flush_limit(broker)});
  }
  for (const auto& event : seen.events)
    if (event.what <= happening::thawed) lives_.push_back(event);
  if (disks_.size() == broker_names(seen.of).size()) return;
  outages_ = outages_of(seen.of, seen.run);
  for (const auto& event : seen.events)
    if (event.what == happening::copied || event.what == happening::leads)
      turns_.push_back({event.at, event.what, event.process, event.position});
  for (const auto& loss : seen.losses)
    if (const auto number = seen.processes.find(loss.disk); !loss.disk.empty() && number != unknown)
      turns_.push_back({loss.at, happening::lost_power, number, 0, &loss});
  std::ranges::stable_sort(turns_, {}, &turn::at);
}

std::optional<allowance> loss_rules::reason_to_be_gone(const message_fate& message,
                                                       story_time until) const {
  if (const auto why = removal(message, until)) return why;
  const auto broker = seen_.broker_of(message);
  std::optional<allowance> why;
  if (message.member != unknown && seen_.has_slaves(broker))
    why = all_have_lost(message, until);
  else
    for (const auto& loss : seen_.losses)
      if (!why && loss.at >= message.sent_at && loss.begun <= until && loss.broker == broker)
        why = takes(loss, message);
  return why && !message.is_confirmed() ? allowance::unconfirmed_send : why;
}

/// By retention or by an operator.
std::optional<allowance> loss_rules::removal(const message_fate& message, story_time until) const {
  const auto& topic = seen_.role_of(message).topic;
  const auto* queue = message.queue == unknown ? nullptr : &seen_.queue(message.queue);
  for (const auto& loss : seen_.losses) {
    if (loss.at < message.sent_at || loss.begun > until || loss.topic != topic) continue;
    if (loss.what == deed::delete_topic) return allowance::deleted_topic;
    // A queue that nobody reads any more goes with what every group has consumed.
    if (queue && !queue->is_there && queue->number >= loss.amount) return allowance::removed_queue;
  }
  if (!queue || message.offset >= queue->begin) return std::nullopt;
  if (const auto why = retention_.expiry(topic, message.sent_at, seen_.run.healed)) return why;
  const auto fills_up = [&](const outage& one) {
    return !one.is_freeze && one.to >= message.sent_at
           && broker_name_of(seen_.of, one.process) == queue->broker;
  };
  if (std::ranges::count(values_of(seen_.of, "cleanFileForciblyEnable"), "true") > 0
      && std::ranges::any_of(stalls_of(seen_.of, seen_.run), fills_up))
    return allowance::forced_cleanup;
  return std::nullopt;
}

const loss_rules::disk* loss_rules::disk_of(std::int32_t process) const {
  const auto known = std::ranges::find(disks_, process, &disk::process);
  return known == disks_.end() ? nullptr : &*known;
}

/// Torn and corrupt disks are not decided here: they take a number of messages.
std::optional<allowance> loss_rules::takes(const disk_loss& loss,
                                           const message_fate& message) const {
  const bool is_taken =
    loss.what == deed::wipe_disk
    || (loss.what == deed::power_cut
        && was_not_flushed(message, seen_.processes.find(loss.disk), message.told_at, loss.at));
  return is_taken ? std::optional{allowance_for(loss.what)} : std::nullopt;
}

/// SYNC_FLUSH: a receipt comes after the sync. ASYNC_FLUSH, and a copy: the disk has everything
/// that was stored `flushed_within` before, in which time only counts while the broker runs.
bool loss_rules::was_not_flushed(const message_fate& message, std::int32_t process,
                                 story_time stored, story_time cut) const {
  const auto* known = disk_of(process);
  if (!known) return false;
  const bool syncs =
    setting(settings_of(seen_.of, *known->broker), "flushDiskType") == "SYNC_FLUSH";
  const bool has_answered = message.member == unknown || message.member == process;
  if (syncs && message.was_synced && has_answered) return false;
  return running_time(process, stored, cut) <= known->flushed_within;
}

// -- copies ---------------------------------------------------------------------------------------

/// Follows the message from member to member.
std::optional<allowance> loss_rules::all_have_lost(const message_fate& message,
                                                   story_time until) const {
  const auto broker = seen_.broker_of(message);
  holders by{{message.member, message.told_at}};
  std::map<std::int32_t, deed> losers;
  holders healing; // masters that have damaged messages, and since when the others can mend them
  // It came after its member became the master, though it may have been sent before.
  auto since = turns_.begin();
  for (auto one = since; one != turns_.end() && one->at <= message.told_at; ++one)
    if (one->what == happening::leads && one->process == message.member) since = one;
  for (const auto& what : std::span{since, turns_.end()}) {
    if (what.at > until) break;
    const auto* own = disk_of(what.process);
    if (what.at < message.sent_at || !own || broker_name_of(*own->broker) != broker) continue;
    const auto known = by.find(what.process);
    if (what.what == happening::copied) {
      if (what.position > message.position) by.try_emplace(what.process, what.at);
    } else if (what.what == happening::leads) {
      if (known != by.end()) continue;
      const auto lost = losers.find(what.process);
      const auto* lost_by = lost == losers.end() ? nullptr : &lost->second;
      if (const auto why = may_lead_without(what, message, by, lost_by)) return why;
      by.emplace(what.process, what.at);
      if (lost_by && *lost_by == deed::damage_disk) healing[what.process] = what.at;
    } else if (known != by.end() && loses(what, message, known->second)) {
      by.erase(known);
      losers[what.process] = what.loss->what;
      for (const auto& [process, begun] : healing)
        if (what.at - begun < healing_limit) by.erase(process);
      if (by.empty()) return allowance_for(what.loss->what);
    }
  }
  return std::nullopt;
}

bool loss_rules::loses(const turn& what, const message_fate& message, story_time stored) const {
  if (what.loss->what != deed::power_cut) return true; // perhaps
  return was_not_flushed(message, what.process, stored, what.at);
}

/// Whether a member that lacks the message may be the master all the same. Then the others cut it
/// off. With controllers that is what ASYNC_MASTER risks, for messages that its successor has never
/// had. Where the disk of a master has lost the message, it waits for those that may have it, and
/// takes everything from those that it can reach.
std::optional<allowance> loss_rules::may_lead_without(const turn& what, const message_fate& message,
                                                      const holders& by,
                                                      const deed* lost_by) const {
  if (seen_.of.controllers > 0) {
    const auto* master = disk_of(message.member);
    const bool has_copies =
      message.was_copied && master && is_sync_master(seen_.of, *master->broker);
    if (!lost_by) return has_copies ? std::nullopt : std::optional{allowance::async_failover};
    // A disk that loses what it has synced tells nobody.
    if (!has_copies && *lost_by == deed::tear_disk) return allowance::torn_log;
    if (what.at - last_start(what.process, what.at) < missing_patience) return std::nullopt;
  }
  const auto from = last_start(what.process, what.at);
  const bool could_ask = std::ranges::any_of(by, [&](const auto& one) {
    return could_answer(one.first, from, what.at) && could_answer(what.process, from, what.at);
  });
  return could_ask ? std::nullopt : std::optional{allowance::unreachable_replica};
}

/// Whether a process could be reached all the time.
bool loss_rules::could_answer(std::int32_t process, story_time from, story_time to) const {
  bool runs = true;
  for (const auto& event : lives_) {
    if (event.process != process || event.at > to) continue;
    runs = event.what == happening::started || event.what == happening::thawed;
    if (event.at >= from && !runs) return false;
  }
  const auto name = seen_.processes[process];
  return runs && std::ranges::none_of(outages_, [&](const outage& one) {
           return (one.process.empty() || one.process == name) && one.from <= to
                  && one.to + reunion_limit >= from;
         });
}

story_time loss_rules::last_start(std::int32_t process, story_time before) const {
  story_time start{0};
  for (const auto& event : lives_)
    if (event.process == process && event.what == happening::started && event.at <= before)
      start = event.at;
  return start;
}

// -- disks ----------------------------------------------------------------------------------------

/// A few pages are synced every flushCommitLogThoroughInterval, looked for every
/// flushIntervalCommitLog; a slow disk may be busy with the sync before, and then takes as long for
/// this one.
story_time loss_rules::flush_limit(const broker_role& broker) const {
  auto slowest = 0ms;
  for (const auto& step : seen_.of.steps)
    if ((step.what == deed::slow_disk || step.what == deed::stall_disk)
        && std::ranges::find(step.who, broker.name) != step.who.end())
      slowest = std::max(slowest, step.by);
  const auto settings = settings_of(seen_.of, broker);
  return milliseconds_in(settings, "flushCommitLogThoroughInterval", 10s)
         + milliseconds_in(settings, "flushIntervalCommitLog", 500ms) + 2 * slowest;
}

/// How long a process has worked between two moments.
story_time loss_rules::running_time(std::int32_t process, story_time from, story_time to) const {
  story_time total{0};
  bool runs = true;
  for (const auto& event : lives_) {
    if (event.process != process || event.at >= to) continue;
    if (event.at > from) {
      if (runs) total += event.at - from;
      from = event.at;
    }
    runs = event.what == happening::started || event.what == happening::thawed;
  }
  return runs && to > from ? total + (to - from) : total;
}

} // namespace cafmq::scenario
