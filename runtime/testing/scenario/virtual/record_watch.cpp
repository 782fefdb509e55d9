#include "runtime/testing/scenario/virtual/record_watch.hpp"

#include <algorithm>
#include <charconv>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/story_message.hpp"
#include "runtime/testing/scenario/traffic/protocol_reader.hpp"
#include "runtime/testing/scenario/virtual/storage_look.hpp"

namespace cafmq::scenario {

void record_watch::add(audit_entry entry) {
  entry.at = now_();
  entries_.push_back(std::move(entry));
}

void record_watch::starts(const std::string& process) {
  if (const auto before = before_power_cut_.extract(process))
    note_destroyed(
      before.mapped(),
      contents_of(cluster_, story_, replicas_of(story_, process), reading::up_to_a_gap),
      allowance::unflushed);
  if (!broker_name_of(story_, process).empty() && !required_ends_.contains(process))
    must_catch_up(process);
  started_[process] = cluster_.system.now();
  // A size limit deletes segments without a jump of the clock, before which all disks are read.
  if (broker_name_of(story_, process).empty()
      || std::ranges::none_of(story_.topics, &topic_role::expires_at_size_limit))
    return;
  cluster_.disk(process).now.on_remove = [this, process](const std::string& path) {
    if (path.starts_with("commitlog") && cluster_.runs(process) && !changed_.contains(process))
      seen_[process].records.merge(contents_of(cluster_, story_, {process}).records);
  };
}

void record_watch::will_copy(const std::string& process) {
  if (!changed_.contains(process)) look_at(process);
}

void record_watch::look() {
  for (const auto& broker : story_.brokers)
    if (!changed_.contains(broker.name)) look_at(broker.name);
}

void record_watch::has_started(const std::string& process) {
  if (changed_.erase(process) > 0) seen_[process] = contents_of(cluster_, story_, {process});
}

/// What is missing behind the start of the log was truncated, not expired.
void record_watch::look_at(const std::string& replica) {
  auto& seen = seen_[replica];
  auto before = std::exchange(seen, contents_of(cluster_, story_, {replica}));
  // A retained message expires without a trace on disk when its pop is discarded. So its move out
  // of the log counts as a removal, which the ledger accepts only if nothing was owed.
  std::erase_if(before.records, [&](const auto& one) {
    const auto position = std::get<0>(one.first);
    const bool has_left_log = one.second.who.empty() && seen.retained.contains(position)
                              && position >= before.begin && position < seen.begin;
    return one.second.message.empty() || (seen.records.contains(one.first) && !has_left_log);
  });
  if (before.records.empty()) return;
  const auto set_aside = set_aside_on(cluster_.disk(replica), broker_name_of(story_, replica));
  for (auto& [key, entry] : before.records) {
    const bool has_expired = std::get<0>(key) < std::max(before.begin, seen.begin);
    if (set_aside.records.contains(key)) {
      if (fixed_masters_.contains(replica))
        add({.what = audit_entry::kind::set_aside,
             .who = replica,
             .message = entry.message,
             .place = entry.place});
      if (!has_expired) continue; // else it may have been copied again before it expired
    }
    // A damaged end is removed and copied again, which takes a while.
    if (!has_expired
        && contents_of(cluster_, story_, replicas_of(story_, replica)).records.contains(key))
      continue;
    entry.what = has_expired ? audit_entry::kind::removed : audit_entry::kind::not_set_aside;
    if (!has_expired) entry.who = replica;
    add(std::move(entry));
  }
}

void record_watch::will_change(const std::string& process) {
  if (!replicas_of(story_, process).empty() && changed_.insert(process).second) look_at(process);
}

void record_watch::around(const std::vector<std::string>& processes, allowance cause,
                          const std::function<void()>& change) {
  std::map<std::string, log_contents> before; // by broker name
  for (const auto& process : processes) {
    will_change(process);
    (cause == allowance::lost_disk ? replaced_ : damaged_).insert(process);
    if (const auto replicas = replicas_of(story_, process); !replicas.empty())
      before[replicas.front()] = contents_of(cluster_, story_, replicas);
  }
  change();
  const auto how = cause == allowance::corrupt_record ? reading::everything : reading::up_to_a_gap;
  for (const auto& [broker, had] : before)
    note_destroyed(had, contents_of(cluster_, story_, replicas_of(story_, broker), how), cause);
}

void record_watch::will_lose_power(const std::string& process) {
  will_change(process);
  damaged_.insert(process);
  before_power_cut_[process] = contents_of(cluster_, story_, replicas_of(story_, process));
}

void record_watch::replace(const std::string& process, const std::function<void()>& change) {
  const bool is_controller = broker_name_of(story_, process).empty();
  const auto set_aside = is_controller
                           ? log_contents{}
                           : set_aside_on(cluster_.disk(process), broker_name_of(story_, process));
  around({process}, allowance::lost_disk, change);
  if (is_controller) elected_.clear();
  if (!set_aside.records.empty()) lose_set_aside(process, set_aside);
  for (const auto& broker : story_.brokers)
    if (broker.name == process || (is_controller && required_ends_.contains(broker.name)))
      must_catch_up(broker.name);
}

/// The operator has replaced a disk without sending its set-aside messages again.
void record_watch::lose_set_aside(const std::string& process, const log_contents& before) {
  std::set<std::string> left;
  for (const auto& [key, entry] :
       contents_of(cluster_, story_, replicas_of(story_, process)).records)
    left.insert(entry.message);
  for (const auto& replica : replicas_of(story_, process))
    for (const auto& [key, entry] :
         set_aside_on(cluster_.disk(replica), broker_name_of(story_, replica)).records)
      left.insert(entry.message);
  for (auto [key, entry] : before.records) {
    entry.cause = allowance::lost_disk;
    entry.is_last = true;
    if (!entry.message.empty() && !left.contains(entry.message)) add(std::move(entry));
  }
}

void record_watch::must_catch_up(const std::string& process) {
  required_ends_[process] = contents_of(cluster_, story_, replicas_of(story_, process)).end;
}

void record_watch::note_former_master(const std::string& successor) {
  const auto former = std::exchange(masters_[broker_name_of(story_, successor)], successor);
  if (former.empty()) return;
  const auto segments = cluster_.disk(former).files("commitlog");
  if (!segments || segments->empty()) return;
  const auto first = std::ranges::min(*segments, {}, [](const auto& one) { return one.name; });
  std::from_chars(first.name.data(), first.name.data() + first.name.size(),
                  expired_by_masters_[former].value);
}

void record_watch::leads(const std::string& process, bool has_controllers) {
  note_former_master(process);
  if (has_controllers)
    fixed_masters_.clear();
  else
    fixed_masters_.insert(process);
  look(); // before the others truncate
  const bool has_moved = takes_over_site(process);
  if (!are_related(cluster_, replicas_of(story_, process)))
    add({.what = audit_entry::kind::unrelated_log, .who = process});
  const bool has_waited = cluster_.system.now() - started_[process] >= std::chrono::seconds{30};
  if (!has_controllers && has_waited)
    has_late_slave_ |=
      !missing_records(contents_of(cluster_, story_, replicas_of(story_, process)),
                       contents_of(cluster_, story_, {process}, reading::up_to_a_gap))
         .empty();
  const bool has_caught_up =
    contents_of(cluster_, story_, {process}).end >= required_ends_[process];
  if (has_moved) return; // what the former site has set aside must come back with the resend
  const auto replicas = members_of(story_, broker_name_of(story_, process));
  const bool is_async = std::ranges::any_of(replicas, [&](const broker_role* one) {
    return setting(settings_in_force(story_, *one), "brokerRole") != "SYNC_MASTER";
  });
  // After a skip, a stale replica holds records that the others have expired, and not discarded.
  const bool skips = has_step(story_, {deed::skip});
  if (has_controllers && is_async && has_caught_up && (skips || !damaged_.contains(process)))
    discard_for(process, allowance::async_failover);
  // The ledger decides whether it applies. A disk that has lost nothing is never a reason.
  else if (!skips && (has_caught_up || has_waited)
           && (damaged_.contains(process) || replaced_.contains(process)
               || (has_controllers && is_async)))
    discard_for(process, allowance::unreachable_replica);
}

bool record_watch::takes_over_site(const std::string& master) {
  const auto broker = broker_name_of(story_, master);
  const bool is_standby = is_in_standby_site(story_, master);
  if (has_missed_move(cluster_, story_, master)) return false;
  if (std::exchange(is_led_by_standby_[broker], is_standby) == is_standby) return false;
  for (auto [key, entry] : contents_of(cluster_, story_, {master}).records) {
    if (const auto recall = recalls_.find({broker, key}); recall != recalls_.end())
      add({.what = audit_entry::kind::recall_taken_over, .message = recall->second});
    entry.what = audit_entry::kind::taken_over;
    if (!entry.message.empty() && entry.who.empty()) add(std::move(entry));
  }
  return true;
}

void record_watch::elects(const std::string& process) {
  if (!elected_.insert(broker_name_of(story_, process)).second) return;
  const auto& files = cluster_.metadata(process).files;
  const auto identity =
    read_identity_json(files.contains(identity_file) ? files.at(identity_file) : "");
  has_unrelated_logs_ |= (!identity || identity->members.empty())
                         && contents_of(cluster_, story_, {process}).end == 0
                         && contents_of(cluster_, story_, replicas_of(story_, process)).end > 0;
}

void record_watch::ends_as_master(const std::string& process) {
  const auto own = contents_of(cluster_, story_, {process});
  const bool may_hide_messages =
    has_step(story_, {deed::change_topic, deed::retain})
    || std::ranges::any_of(story_.topics, &topic_role::expires_at_size_limit);
  for (auto [key, entry] : own.records) {
    const bool is_retry = entry.place.topic.starts_with(retry_topic_prefix);
    entry.what = audit_entry::kind::kept;
    if (!entry.message.empty() && (entry.who.empty() ? may_hide_messages : is_retry))
      add(std::move(entry));
  }
  for (auto [key, entry] : contents_of(cluster_, story_, replicas_of(story_, process)).records) {
    if (entry.message.empty() || std::get<0>(key) >= own.begin || own.records.contains(key))
      continue;
    entry.what = audit_entry::kind::removed;
    add(std::move(entry));
  }
}

void record_watch::discard_for(const std::string& process, allowance cause) {
  auto all = contents_of(cluster_, story_, replicas_of(story_, process));
  const auto own = contents_of(cluster_, story_, {process});
  note_expired_recalls(all, own, cause);
  all.begin = INT64_MAX; // of the shortest log: unrelated logs have their own positions
  for (const auto& replica : replicas_of(story_, process))
    all.begin = std::min(all.begin, contents_of(cluster_, story_, {replica}).begin);
  const auto missing = missing_records(all, own);
  if (missing.empty()) return;
  for (const auto& replica : replicas_of(story_, process)) {
    const auto other = contents_of(cluster_, story_, {replica});
    for (const auto& key : missing) {
      all.records.at(key).successor = process;
      if (other.records.contains(key)) all.records.at(key).holders.push_back(replica);
    }
  }
  note_destroyed(all, own, cause);
}

void record_watch::note_destroyed(const log_contents& before, const log_contents& after,
                                  allowance cause) {
  std::set<std::pair<std::string_view, std::string_view>> left; // message and group
  for (const auto& [key, entry] : after.records)
    left.emplace(entry.message, entry.who);
  for (const auto& key : missing_records(before, after)) {
    auto entry = before.records.at(key);
    entry.cause = cause;
    entry.is_in_gap = std::get<0>(key) < after.last_position;
    // What a drain has brought follows from no earlier record of this log.
    entry.is_last =
      (entry.is_last && cause == allowance::lost_disk)
      || (!left.contains({entry.message, {}}) && !left.contains({entry.message, entry.who}));
    if (const auto recall = recalls_.find({entry.place.broker, key}); recall != recalls_.end()) {
      entry.is_last = true;
      if (reason_to_miss(entry, story_))
        add({.what = audit_entry::kind::recall_lost, .message = recall->second});
    }
    add(std::move(entry));
  }
  note_expired_recalls(before, after, cause);
}

/// A recall expires with its timer, and then a fault finds no record of it to destroy. It is lost
/// all the same if the remaining logs have the timer, and have neither got nor expired the recall.
void record_watch::note_expired_recalls(const log_contents& before, const log_contents& after,
                                        allowance cause) {
  for (const auto& [recall, message] : recalls_) {
    const auto& [broker, key] = recall;
    const auto position = std::get<0>(key);
    const bool had_expired = position < before.begin && !before.records.contains(key);
    if (!had_expired || position < after.begin || after.records.contains(key)) continue;
    const audit_entry loss{.at = now_(),
                           .what = audit_entry::kind::recall_lost,
                           .message = message,
                           .place = {.broker = broker},
                           .cause = cause,
                           .is_last = true};
    const auto is_its_timer = [&](const auto& one) {
      return one.second.message == loss.message && one.second.place.topic == timer_topic
             && one.second.place.broker == loss.place.broker;
    };
    if (std::ranges::any_of(after.records, is_its_timer) && reason_to_miss(loss, story_))
      add({.what = loss.what, .message = message});
  }
}

void record_watch::around_recall(const std::string& message, const std::function<void()>& recall) {
  const auto timers = [this] {
    std::set<std::pair<std::string, record_key>> all;
    for (const auto& broker : broker_names(story_))
      for (const auto& [key, entry] :
           contents_of(cluster_, story_, replicas_of(story_, broker)).records)
        if (entry.place.topic == timer_topic) all.emplace(broker, key);
    return all;
  };
  const auto before = timers();
  recall();
  std::map<std::string, int> copies; // by broker name
  for (const auto& timer : timers()) {
    const auto& owner = std::get<std::string>(timer.second);
    if (owner == message) ++copies[timer.first];
    if (owner.empty() && !before.contains(timer)) recalls_.emplace(timer, message);
  }
  // A drain leaves the record of a moved timer behind, and a second drain may bring it back.
  const auto drains = std::ranges::count(story_.steps, deed::drain, &step::what);
  if ((drains < 2 && std::ranges::any_of(copies, [](const auto& one) { return one.second > 1; }))
      || (copies.size() > 1 && drains == 0))
    add({.what = audit_entry::kind::stored_twice, .message = message});
}

void record_watch::note_progress(const std::string& master) {
  if (master.empty()) return;
  const auto broker = broker_name_of(story_, master);
  for (const auto& group : groups_in(story_))
    if (const auto state =
          cluster_.system.ask<group_description>(cluster_.broker(master), describe_group{{group}}))
      for (const auto& one : state->queues)
        add({.what = audit_entry::kind::progress,
             .who = group,
             .place = {one.queue.topic.value, broker, one.queue.id.value, one.committed.value}});
}

void record_watch::note_replicated_offsets(const std::string& broker) {
  for (const auto& group : groups_in(story_))
    for (const auto& [queue, offset] : replicated_offsets(cluster_, story_, broker, group))
      add({.what = audit_entry::kind::replicated,
           .who = group,
           .place = {queue.topic.value, broker, queue.id.value, offset.value},
           .holders = holders_of_old_messages(cluster_, story_, group)});
}

void record_watch::sends(const std::string& from, const std::string& to, const send_batch& batch) {
  if (!has_step(story_, {deed::drain}) || !broker_name_of(story_, from).empty()) return;
  for_each_record(batch.drafts.span(), [&](const record_view& record) {
    add({.what = audit_entry::kind::sent_to,
         .message = message_of(record),
         .place = {.broker = broker_name_of(story_, to)}});
  });
}

void record_watch::sends(const std::string& from, const std::string& to, std::string_view frames) {
  if (!has_step(story_, {deed::drain}) || !broker_name_of(story_, from).empty()) return;
  const auto broker = broker_name_of(story_, to);
  if (broker.empty()) return; // a proxy passes them on
  call_log calls;
  const std::map<int, std::string> no_ports;
  connection_log log{calls, no_ports};
  make_remoting_reader(log)->read(true, frames);
  for (const auto& call : calls)
    for (const auto& one : call.messages)
      if (call.what == client_call::kind::send)
        add({.what = audit_entry::kind::sent_to,
             .message = message_of(one.label, one.properties),
             .place = {.broker = broker}});
}

void record_watch::compare(const std::string& master, const std::string& slave) {
  if (!has_step(story_, {deed::damage_disk, deed::tear_disk, deed::power_cut})) return;
  auto own = contents_of(cluster_, story_, {master});
  auto other = contents_of(cluster_, story_, {slave});
  own.begin = other.begin = std::max(own.begin, other.begin);
  own.retained.clear();
  other.retained.clear();
  const auto end = std::min(own.end, other.end);
  const auto is_in_both = [end](const record_key& key) { return std::get<0>(key) < end; };
  if (std::ranges::any_of(missing_records(own, other), is_in_both)
      || std::ranges::any_of(missing_records(other, own), is_in_both))
    add({.what = audit_entry::kind::excused,
         .who = slave,
         .cause = allowance::unrepaired_corruption});
}

} // namespace cafmq::scenario
