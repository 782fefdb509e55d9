#include "runtime/testing/scenario/judge/destroyed_records.hpp"

#include <algorithm>

#include "runtime/testing/scenario/final_state.hpp"
#include "runtime/testing/scenario/judge/calendar.hpp"
#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/step_table.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

std::vector<std::string> replica_settings(const story& of, std::string_view replica) {
  const auto role = std::ranges::find(of.brokers, replica, &broker_role::name);
  return role == of.brokers.end() ? std::vector<std::string>{} : settings_in_force(of, *role);
}

/// Whether its master had run for long enough to flush it before its disk met a fault. A slow disk
/// may be busy with the sync before, and then takes as long for this one.
bool was_flushed(const evidence& seen, const message_fate& message, story_time by) {
  const auto master = seen.master_of(message);
  const auto settings = replica_settings(seen.of, master);
  auto limit = milliseconds_in(settings, "flushCommitLogThoroughInterval", 10s)
               + milliseconds_in(settings, "flushIntervalCommitLog", 500ms);
  auto slowest = 0ms;
  for (const auto& one : seen.of.steps)
    if (disturbs(one.what, step_disturbs::disk) && std::ranges::count(one.who, master) > 0)
      slowest = std::max(slowest, one.by);
  return !master.empty() && std::ranges::none_of(seen.losses, [&](const disk_loss& loss) {
    return loss.disk == master && loss.at >= message.sent_at
           && (loss.what != deed::power_cut
               || (loss.at <= by
                   && seen.replicas.running_time(master, message.told_at, loss.at)
                        <= limit + 2 * slowest));
  });
}

bool had_holder_in_reach(const evidence& seen, const audit_entry& lead) {
  const auto start = seen.replicas.last_start(lead.successor, lead.at);
  const auto is_reachable = [&](const std::string& one) {
    return seen.replicas.was_reachable(one, start, lead.at);
  };
  return is_reachable(lead.successor) && std::ranges::any_of(lead.holders, is_reachable);
}

/// The slaves of a fixed master that has given up waiting set their records aside when they follow
/// it again, and the operator resends them. Only their own disk faults can prevent that.
bool must_be_resent(const evidence& seen, const audit_entry& lead, bool has_waited) {
  const auto is_holder = [&](std::string_view name) {
    return std::ranges::count(lead.holders, name) > 0;
  };
  const auto keeps_own_log = [&](const audit_entry& one) {
    return one.what == audit_entry::kind::excused && one.cause == allowance::diverged_replica
           && is_holder(one.who);
  };
  const auto takes_copy = [&](const disk_loss& loss) {
    return is_holder(loss.disk) && loss.at >= lead.at;
  };
  return seen.run.end.has_read_disks && seen.of.controllers == 0 && has_waited
         && std::ranges::none_of(seen.run.end.audit, keeps_own_log)
         && std::ranges::none_of(seen.losses, takes_copy);
}

/// Why a replica may lead without a message that others have. ASYNC_MASTER risks that for what its
/// successor never had. One whose disk has lost it takes it from all that it can reach.
std::optional<allowance> reason_to_lead_without(const evidence& seen, const message_fate& message,
                                                const audit_entry& lead) {
  constexpr auto patience = 30s; // of a replica that waits for a fuller one
  const auto master = message.member == unknown ? std::string_view{} : seen.master_of(message);
  const auto successor = seen.processes.find(lead.successor);
  const bool had_it =
    master == lead.successor
    || (message.position >= 0 && std::ranges::any_of(seen.events, [&](const seen_event& one) {
          return one.what == happening::copied && one.process == successor
                 && one.position > message.position && one.at >= message.sent_at
                 && one.at <= lead.at;
        }));
  const auto hit = [&](const disk_loss& loss) {
    return loss.disk == lead.successor && loss.at >= message.sent_at && loss.at <= lead.at;
  };
  const auto tore = [&](const disk_loss& loss) {
    return hit(loss) && loss.what == deed::tear_disk;
  };
  const auto start = seen.replicas.last_start(lead.successor, lead.at);
  const bool has_waited = calendar{seen.run}.between(start, lead.at) >= patience;
  if (seen.of.controllers > 0) {
    const bool is_async =
      setting(replica_settings(seen.of, lead.place.broker), "brokerRole") != "SYNC_MASTER";
    if (is_async && !had_it) return allowance::async_failover;
    // A disk that loses what it has synced tells nobody.
    if (is_async && std::ranges::any_of(seen.losses, tore)) return allowance::torn_log;
    const bool awaits_fullest =
      !has_weakened_copies(seen.of, lead.place.broker) && std::ranges::none_of(seen.losses, tore);
    if (!has_waited || awaits_fullest) return std::nullopt;
  }
  if (std::ranges::none_of(seen.losses, hit) || had_holder_in_reach(seen, lead)
      || must_be_resent(seen, lead, has_waited))
    return std::nullopt;
  return allowance::unreachable_replica;
}

/// The old site has acknowledged it, too late for the learners.
bool is_beyond_learners(const evidence& seen, const message_fate& message, story_time until) {
  return std::ranges::any_of(seen.replicas.forced_moves(), [&](const auto& move) {
    const auto was_copied = [&](const audit_entry* one) {
      return one->what == audit_entry::kind::taken_over && one->at >= move.by.at
             && one->at <= std::min(move.until, until)
             && one->place.broker == seen.broker_of(message)
             && (message.queue == unknown
                 || (one->place.queue == seen.queue(message.queue).number
                     && one->place.offset == message.offset));
    };
    return std::ranges::none_of(message.audit, was_copied) && move.by.at <= until
           && seen.send_ended(message) >= move.copied && message.sent_at <= move.until
           && (message.member == unknown
               || is_in_standby_site(seen.of, std::string{seen.master_of(message)})
                    != is_in_standby_site(seen.of, move.by.who.front()));
  });
}

/// If the receipt names no replica, it must be older than the promoted site's first master.
bool may_be_in_lost_site(const evidence& seen, const message_fate& message) {
  const auto lost = lost_nodes(seen.of);
  if (message.member != unknown) return std::ranges::count(lost, seen.master_of(message)) > 0;
  return std::ranges::any_of(broker_names(seen.of), [&](const std::string& broker) {
    return (seen.broker_of(message).empty() || seen.broker_of(message) == broker)
           && std::ranges::count(lost, seen.replicas.master_at(broker, message.sent_at)) > 0;
  });
}

} // namespace

bool has_weakened_copies(const story& of, const std::string& broker) {
  return has_step(of, {deed::join_controllers})
         || std::ranges::any_of(members_of(of, broker), [&](const broker_role* one) {
              const auto settings = settings_in_force(of, *one);
              return setting(settings, "brokerRole") != "SYNC_MASTER"
                     || setting(settings, "flushDiskType") != "SYNC_FLUSH"
                     || setting(settings, "minInSyncReplicas") == "1";
            });
}

std::optional<allowance> reason_to_miss(const audit_entry& destroyed, const story& of) {
  const auto replicas = members_of(of, destroyed.place.broker);
  const auto met = [&](const broker_role* replica) {
    return std::ranges::any_of(of.steps, [&](const step& one) {
      return one.at <= destroyed.at && disturbs(one.what, step_disturbs::store)
             && !destroys(one.what, step_destroys::file)
             && std::ranges::count(one.who, replica->name) > 0;
    });
  };
  if (destroyed.cause == allowance::unflushed) {
    // Under SYNC_FLUSH the master had synced whatever it confirmed, unless it lost that disk.
    const auto keeps_synced = [&](const broker_role* one) {
      return setting(settings_in_force(of, *one), "flushDiskType") == "SYNC_FLUSH"
             && (replicas.size() == 1 || !met(one));
    };
    if (std::ranges::all_of(replicas, keeps_synced)) return std::nullopt;
  }
  if (destroyed.is_last || destroyed.cause == allowance::forced_master) return destroyed.cause;
  // Only these faults can take a record and leave the progress that depends on it.
  const bool leaves_progress = destroyed.cause == allowance::torn_log
                               || destroyed.cause == allowance::corrupt_record
                               || (destroyed.cause == allowance::unflushed && destroyed.is_in_gap);
  if (!leaves_progress) return std::nullopt;
  return destroyed.who.empty() ? allowance::lost_release : allowance::lost_retry;
}

std::optional<allowance> reason_to_be_gone(const evidence& seen, const message_fate& message,
                                           std::string_view group, story_time until) {
  // A group must get what is still stored, unless it has passed it for a retry.
  const bool is_stored = !group.empty() && message.copies > 0;
  for (const auto& loss : seen.losses)
    if (loss.what == deed::delete_topic && loss.topic == seen.role_of(message).topic
        && loss.at >= message.sent_at && loss.begun <= until && !is_stored)
      return allowance::deleted_topic;
  for (const auto* one : message.audit) {
    if (one->what != audit_entry::kind::destroyed || one->at > until
        || (one->who.empty() ? is_stored : one->who != group))
      continue;
    if (!message.is_confirmed() && one->who.empty()) return allowance::unconfirmed_send;
    auto fact = *one;
    // The receipt names one copy, whatever became of the others.
    fact.is_last |= group.empty() && !message.waits() && fact.place.offset == message.offset;
    auto why = reason_to_miss(fact, seen.of);
    if (why == allowance::unreachable_replica) why = reason_to_lead_without(seen, message, fact);
    if (why == allowance::unflushed && fact.who.empty() && was_flushed(seen, message, fact.at))
      continue;
    if (why) return why;
  }
  if (is_stored) return std::nullopt;
  if (!message.is_confirmed() && seen.of.controllers > 0) return allowance::unconfirmed_send;
  // The operator resends what the old site has set aside, unless that site stays lost or a step has
  // destroyed the records.
  if (is_beyond_learners(seen, message, until)
      && (may_be_in_lost_site(seen, message)
          || (!seen.run.end.has_read_disks
              && std::ranges::any_of(seen.of.steps, changes_store, &step::what))))
    return allowance::forced_site;
  return group.empty() ? reason_to_resend(seen, message) : std::nullopt;
}

std::optional<allowance> reason_to_resend(const evidence& seen, const message_fate& message) {
  const auto* resend = message.first(audit_entry::kind::resent_truncated);
  if (resend == nullptr) return std::nullopt;
  if (!message.has_send_ok()) return allowance::unconfirmed_send;
  if (is_beyond_learners(seen, message, resend->at)) return allowance::forced_site;
  // A fixed master takes what its disk has lost from each slave that it can reach.
  const auto was_passed_over = [&](const audit_entry* one) {
    return one->what == audit_entry::kind::destroyed && one->cause == allowance::unreachable_replica
           && had_holder_in_reach(seen, *one);
  };
  const bool is_ordered_by_operator =
    has_step(seen.of, {deed::force_master, deed::restore, deed::drain});
  if (seen.of.controllers == 0 && !is_ordered_by_operator
      && std::ranges::any_of(message.audit, was_passed_over))
    return std::nullopt;
  const auto splits_log = [](const step& one) {
    return changes_store(one.what) || one.what == deed::force_master
           || one.what == deed::join_controllers;
  };
  return std::ranges::any_of(seen.of.steps, splits_log) ? std::optional{allowance::operator_resend}
                                                        : std::nullopt;
}

bool is_removed_queue(const evidence& seen, std::string_view topic, std::int32_t queue) {
  return std::ranges::any_of(seen.losses, [&](const disk_loss& loss) {
    return loss.what == deed::change_topic && loss.topic == topic && queue >= loss.amount;
  });
}

bool restores_moved_timers(const story& of, story_time before) {
  const auto drain = std::ranges::find(of.steps, deed::drain, &step::what);
  return std::any_of(drain, of.steps.end(), [=](const step& one) {
    return one.what == deed::restore && one.at <= before;
  });
}

} // namespace cafmq::scenario
