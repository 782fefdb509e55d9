#include "actors/broker/metadata_store/metadata_store_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <functional>
#include <utility>

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"
#include "actors/broker/protocol/epoch_record.hpp"
#include "actors/broker/protocol/light_messages.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/protocol/site_messages.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/groups.hpp"
#include "messages/operations.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

using namespace metadata_store;

caf::result<metadata_saved> save_topic_table(pointer self, const topic_changes& changes) {
  auto promise = self->make_response_promise<metadata_saved>();
  note_added_queues(self, changes);
  define(self, changes, [=](const caf::error& problem) { answer(promise, problem); });
  return promise;
}

/// One change is for all groups that came before it.
caf::result<metadata_saved> add_group(pointer self, const group_name& group) {
  auto& state = self->state;
  const auto& known = state.parts.tables.groups();
  if (const auto found = known.find(group); found != known.end() && !found->second.is_deleted)
    return metadata_saved{};
  state.new_groups.insert(group);
  if (state.group_waiters.empty()) self->send(self, write_groups{});
  return state.group_waiters.emplace_back(self->make_response_promise<metadata_saved>());
}

void save_groups(pointer self) {
  auto& state = self->state;
  const auto& tables = state.parts.tables;
  auto changes = tables.next_group_changes(state.parts.clock());
  for (const auto& group : std::exchange(state.new_groups, {}))
    if (const auto known = tables.groups().find(group);
        known == tables.groups().end() || known->second.is_deleted)
      changes.changed.try_emplace(group);
  const auto respond = [waiters = std::exchange(state.group_waiters, {})](const caf::error& why) {
    for (const auto& promise : waiters)
      answer(promise, why);
  };
  changes.changed.empty() ? respond({}) : define(self, changes, respond);
}

caf::result<metadata_saved> write_group(pointer self, const set_group& wanted) {
  const auto& parts = self->state.parts;
  auto changes = parts.tables.next_group_changes(parts.clock());
  changes.changed.emplace(wanted.group, wanted.settings);
  auto promise = self->make_response_promise<metadata_saved>();
  define(self, changes, [=](const caf::error& problem) { answer(promise, problem); });
  return promise;
}

/// Offsets first: a crash in between leaves a group that begins anew, and not offsets that a later
/// group of that name would take for its own.
caf::result<metadata_saved> drop(pointer self, const drop_group& request) {
  const auto group = request.group;
  if (request.keeps_offsets && !self->state.parts.tables.offsets_of(group).empty())
    return write_group(self, {group, {.is_deleted = true}});
  change(self, forget_offsets{{}, group});
  auto promise = self->make_response_promise<metadata_saved>();
  after_flush(self, [=](const caf::error& problem) {
    const auto& parts = self->state.parts;
    if (!problem) self->state.new_groups.erase(group);
    if (problem || !parts.tables.groups().contains(group)) return answer(promise, problem);
    auto changes = parts.tables.next_group_changes(parts.clock());
    changes.removed.push_back(group);
    define(self, changes, [=](const caf::error& why) { answer(promise, why); });
  });
  return promise;
}

caf::result<metadata_saved> save_settings(pointer self, const shared_settings& settings) {
  auto& parts = self->state.parts;
  parts.applied_settings = settings;
  if (settings == parts.tables.settings()) return metadata_saved{};
  change(self, settings);
  return flush_all(self);
}

caf::result<metadata_saved> merge(pointer self, const merge_progress& theirs) {
  auto& parts = self->state.parts;
  // A returning master may have copied records that are newer than its tables.
  if (self->state.role == metadata_role::following) apply_rest(self);
  keep_epoch(self);
  const auto changed = parts.tables.merge(theirs, parts.past);
  if (changed.empty()) return metadata_saved{};
  note_unlogged(self);
  return flush_all(self);
}

/// The retention of the master goes by what its log says, so that slaves can retain the same.
/// One pass in slices indexes the changed groups. The response adds what has changed behind that
/// pass, so it shows the tables at one moment.
caf::result<retention_facts> facts_for(pointer self, const get_consumer_positions& request) {
  constexpr std::size_t slice_budget = 500;
  auto promise = self->make_response_promise<retention_facts>();
  if (auto next = self->state.parts.tables.index_progress(request.resume_at, slice_budget)) {
    promise.delegate(metadata_store_handle{self},
                     get_consumer_positions{request.expires_before, std::move(*next)});
    return promise;
  }
  auto& history = self->state.parts.history;
  if (request.expires_before.value > 0) history.require_replay(request.expires_before);
  const auto respond = [=]() mutable {
    auto& tables = self->state.parts.tables;
    auto& policies = self->state.policies;
    if (auto now = tables.policies(); !policies || *policies != now)
      policies = std::make_shared<const topic_policies>(std::move(now));
    promise.deliver(retention_facts{tables.progress_for_retention(), policies, tables.expiry(),
                                    tables.log_id(), self->state.parts.history.is_leading(),
                                    tables.cuts().cuts(), tables.topics_awaiting_key_copies()});
  };
  append_due(self, respond);
  return promise;
}

broadcast_members broadcasters_of(pointer self, const group_name& group) {
  return broadcast_members_in(self->state.parts.tables.cuts().snapshot(&group));
}

void save_broadcaster(pointer self, const save_broadcast_member& joined) {
  if (self->state.role == metadata_role::following) return;
  const auto& parts = self->state.parts;
  const auto known = parts.tables.cuts().rows_for_join(joined.group, joined.client);
  auto rows = changes_after_join(broadcast_members_in(known), joined);
  // The ended rows come first. The rows that replace them keep their time.
  std::map<topic_name, wall_time_ms> since;
  for (auto& row : rows.readers) {
    if (row.queue.id != membership_queue) continue;
    if (row.cut_epoch != membership_ended)
      row.cut_epoch = since.emplace(row.queue.topic, parts.clock()).first->second;
    else if (const auto* former = parts.tables.cuts().find(row))
      since[row.queue.topic] = former->cut_epoch;
  }
  change(self, std::move(rows));
}

/// The successor gets what has gathered with the log. What follows would only be truncated.
caf::result<copy_complete> stop_appending(pointer self) {
  auto promise = self->make_response_promise<copy_complete>();
  append_due(self, [=]() mutable {
    self->state.is_handing_over = true;
    promise.deliver(copy_complete{});
  });
  return promise;
}

caf::result<metadata_saved> keep_identity(pointer self, store_identity changed) {
  auto& parts = self->state.parts;
  if (changed == parts.identity) return metadata_saved{};
  if (auto written = parts.files.replace(identity_file, write_identity_json(changed)); !written)
    return written.error();
  parts.identity = std::move(changed);
  return metadata_saved{};
}

caf::result<metadata_saved> keep_members(pointer self, const save_members& request) {
  auto changed = self->state.parts.identity;
  for (const auto& [member, address] : request.members)
    changed.members.insert_or_assign(member, address);
  return keep_identity(self, std::move(changed));
}

caf::result<metadata_saved> keep_site_role(pointer self, const save_site_role& request) {
  auto changed = self->state.parts.identity;
  changed.site = request.site;
  changed.role = request.role;
  return keep_identity(self, std::move(changed));
}

caf::result<offsets_committed> save_light(pointer self, save_light_offsets& request) {
  auto& state = self->state;
  keep_epoch(self);
  const auto& tables = state.parts.tables;
  std::size_t added = 0;
  for (auto& one : request.offsets.positions) {
    one.offset = state.parts.past.settle(one.queue, one.offset, one.history.log_epoch);
    if (!tables.has_offsets(request.offsets.group, one.queue.topic)) ++added;
  }
  if (added > 0) {
    const auto count = state.light_offsets ? *state.light_offsets : tables.count_light_offsets();
    const bool has_room = count + added <= request.offsets_max;
    state.light_offsets = has_room ? count + added : count;
    if (!has_room)
      return make_error(errc::system_busy,
                        "the %LMQ% groups of this broker have reached their limit of "
                          + std::to_string(request.offsets_max)
                          + " offsets (maxLmqConsumeQueueNum)");
  }
  change(self, std::move(request.offsets));
  return offsets_committed{};
}

committed_offsets look_up(pointer self, const look_up_offsets& query) {
  keep_epoch(self);
  committed_offsets result;
  for (const auto& queue : query.queues)
    result.positions.push_back(self->state.parts.tables.offset_of(query.group, queue));
  return result;
}

const metadata_tables& settled_tables(pointer self) {
  keep_epoch(self);
  return self->state.parts.tables;
}

void complete_log(pointer self) {
  auto& parts = self->state.parts;
  parts.identity.is_replaced = false;
  if (std::exchange(parts.identity.lacks_messages, false))
    write_identity(parts.files, parts.identity);
}

void take_tick(pointer self) {
  auto& parts = self->state.parts;
  self->state.light_offsets.reset();
  std::erase_if(self->state.broadcast_starts, [](const auto& one) {
    return !caf::actor_cast<caf::strong_actor_ptr>(one.session);
  });
  parts.history.watch_damage();
  catch_up(self); // the log may have been repaired
  flush(self);
  self->delayed_send(self, parts.flush_interval, write_offsets{});
}

void begin(pointer self, metadata_store_parts parts) {
  self->set_exit_handler([=](caf::exit_msg& message) {
    if (self->state.ending) return;
    self->state.ending = std::move(message.reason);
    refuse_early_followers(self);
    save_groups(self);
    flush(self); // and ends
  });
  self->state.parts = std::move(parts);
  self->state.started_at = self->state.parts.clock();
  if (self->state.parts.is_new_identity)
    write_identity(self->state.parts.files, self->state.parts.identity);
  self->delayed_send(self, self->state.parts.flush_interval, write_offsets{});
}

inbox::behavior_type metadata_store_actor(pointer self, metadata_store_parts given) {
  make_safe(self);
  begin(self, std::move(given));
  auto* parts = &self->state.parts;
  return {
    [=](const save_topics& all) { return save_topic_table(self, parts->tables.changes_to(all)); },
    [=](save_offsets& changed) {
      keep_epoch(self);
      change(self, std::move(changed));
    },
    [=](save_light_offsets& request) { return save_light(self, request); },
    [=](const look_up_offsets& query) { return look_up(self, query); },
    [=](const forget_offsets& what) { change(self, what); },
    [=](const load_offsets& query) {
      keep_epoch(self);
      return parts->tables.progress_of(query.group);
    },
    [=](const save_group& request) { return add_group(self, request.group); },
    [=](const set_group& request) { return write_group(self, request); },
    [=](const drop_group& request) { return drop(self, request); },
    [=](const flush_metadata&) { return flush_all(self); },
    [=](copy_metadata) { return copy_tables(self); },
    [=](const take_metadata& request) { return take_tables(self, request.copy); },
    [=](const await_copy&) { return stop_appending(self); },
    [=](save_owners& changed) { change(self, std::move(changed)); },
    [=](const save_popped& all) { change(self, parts->tables.changes_to(all, parts->clock())); },
    [=](const get_all_progress&) { return all_progress{settled_tables(self).progress()}; },
    [=](const get_topic_progress& of) {
      return all_progress{settled_tables(self).progress_in(of.topics)};
    },
    [=](const merge_progress& theirs) { return merge(self, theirs); },
    [=](const save_members& request) { return keep_members(self, request); },
    [=](const save_site_role& request) { return keep_site_role(self, request); },
    [=](const log_completed&) { complete_log(self); },
    [=](expect_lossy_cut) { self->state.expects_lossy_cut = true; },
    [=](const save_checked_reader& checked) { save_reader(self, checked.reader); },
    [=](const save_broadcast_member& joined) { save_broadcaster(self, joined); },
    [=](const load_broadcast_members& query) { return broadcasters_of(self, query.group); },
    [=](const list_broadcast_members&) { return all_broadcasters(self); },
    [=](const check_broadcast_start& request) { return check_start(self, request); },
    [=](const add_broadcast_queues& request) { note_added_queues(self, request); },
    [=](append_epoch_record) { mark_epoch(self); },
    [=](const change_metadata_role& wanted) { return take_role(self, wanted.role); },
    [=](const save_topic_changes& request) { return save_topic_table(self, request.changes); },
    [=](const save_shared_settings& request) { return save_settings(self, request.settings); },
    [=](confirm_metadata request) { return confirm(self, request.patience); },
    [=](const follow_metadata_log& master) {
      parts->history.follow(master.snapshot);
      catch_up(self);
      return metadata_taken{};
    },
    [=](metadata_log_changed) { catch_up(self); },
    [=](const retention_applied& done) {
      change(self, log_expiry{done.begin, done.time != 0 ? done.time : parts->clock()});
    },
    [=](const describe_log& request) { return describe(self, request); },
    [=](write_offsets) { take_tick(self); },
    [=](write_groups) { save_groups(self); },
    [=](const append_changes& reminder) {
      (reminder.is_early ? self->state.has_early_append : self->state.is_append_scheduled) = false;
      append_due(self, [] {});
    },
    [=](const get_consumer_positions& request) { return facts_for(self, request); },
  };
}

} // namespace

metadata_store_handle spawn_metadata_store(caf::actor_system& system, placement where,
                                           metadata_store_parts parts) {
  if (where == placement::own_thread)
    return system.spawn<caf::detached>(metadata_store_actor, std::move(parts));
  return system.spawn(metadata_store_actor, std::move(parts));
}

} // namespace cafmq
