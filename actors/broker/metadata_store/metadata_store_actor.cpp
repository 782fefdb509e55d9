#include "actors/broker/metadata_store/metadata_store_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <functional>
#include <utility>

#include "actors/broker/metadata_store/metadata_copying_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

using namespace metadata_store;

void answer(saved_promise promise, const caf::error& problem) {
  if (problem)
    promise.deliver(problem);
  else
    promise.deliver(metadata_saved{});
}

void flush(pointer self);

/// The flush under way has ended. An error leaves the offsets for the next one.
void finish_flush(pointer self, const caf::error& problem) {
  auto& state = self->state;
  state.is_flushing = false;
  if (problem) {
    state.offsets_changed = true;
    log::error("offsets-not-saved", "config/", offsets_file,
               " was not written; retrying: ", sentence(problem));
  }
  for (const auto& go_on : std::exchange(state.flush_waiters, {}))
    go_on(problem);
  const auto goes_on = !problem && state.offsets_changed && state.ending;
  if (goes_on || !state.next_waiters.empty()) return flush(self);
  if (state.ending) self->quit(std::move(*state.ending));
}

/// Writes the offsets of this moment. First everything that they count has to be on the disk: after
/// a power cut, new messages would have the offsets that the groups have passed already.
void flush(pointer self) {
  auto& state = self->state;
  if (state.is_flushing) return;
  state.flush_waiters = std::exchange(state.next_waiters, {});
  state.is_flushing = true;
  if (!std::exchange(state.offsets_changed, false)) return finish_flush(self, {});
  auto write = [self, text = state.parts.tables.offsets_text(state.parts.clock()),
                delays = state.parts.tables.delays_text()] {
    const auto& files = self->state.parts.files;
    auto written = files.replace(offsets_file, text);
    if (written && !delays.empty()) written = files.replace(delays_file, delays);
    finish_flush(self, written ? caf::error{} : written.error());
  };
  if (!state.parts.commit_log) return write();
  make_request(self, state.parts.commit_log, caf::infinite, sync_log{})
    .then([write](const log_synced&) { write(); },
          [self](const caf::error& why) { finish_flush(self, why); });
}

caf::result<metadata_saved> write_topics(pointer self, const save_topics& all) {
  auto& state = self->state;
  auto& parts = state.parts;
  auto written = parts.files.replace(topics_file, parts.tables.topics_text(all));
  if (!written) return written.error();
  if (parts.tables.set_topics(all)) { // the two files disagree until then
    state.offsets_changed = true;
    flush(self);
  }
  topics_changed(self);
  return await_topics(self);
}

void take_offsets(pointer self, const save_offsets& changed) {
  auto& state = self->state;
  keep_epoch(self);
  if (!state.parts.tables.set_offsets(changed)) return;
  state.offsets_changed = true;
  progress_changed(self, changed.group);
}

/// Slaves that are told of a deleted topic forget the offsets in it themselves.
void forget(pointer self, const forget_offsets& what) {
  auto& state = self->state;
  if (!state.parts.tables.forget(what)) return;
  state.offsets_changed = true;
  if (!what.group.value.empty()) progress_changed(self, what.group);
}

/// One write is for all groups that came before it, so that thousands of them do not cost thousands
/// of writes of a file that grows with each.
caf::result<metadata_saved> add_group(pointer self, const group_name& group) {
  auto& state = self->state;
  if (state.parts.tables.add_group(group, state.parts.clock())) state.new_groups.insert(group);
  if (!state.new_groups.contains(group)) return metadata_saved{};
  if (state.group_waiters.empty()) self->send(self, write_groups{});
  return state.group_waiters.emplace_back(self->make_response_promise<metadata_saved>());
}

void save_groups(pointer self) {
  auto& state = self->state;
  auto& parts = state.parts;
  const auto added = std::exchange(state.new_groups, {});
  if (added.empty()) return;
  auto written = parts.files.replace(groups_file, parts.tables.groups_text());
  if (written)
    groups_changed(self);
  else
    for (const auto& group : added)
      parts.tables.remove_group(group, parts.clock());
  const auto problem = written ? caf::error{} : written.error();
  for (const auto& promise : std::exchange(state.group_waiters, {}))
    answer(promise, problem);
}

caf::result<metadata_saved> write_group(pointer self, const set_group& wanted) {
  auto& parts = self->state.parts;
  const auto former = parts.tables.set_group(wanted.group, wanted.settings, parts.clock());
  auto written = parts.files.replace(groups_file, parts.tables.groups_text());
  if (written) {
    groups_changed(self);
    return metadata_saved{};
  }
  if (former)
    parts.tables.restore_group(wanted.group, *former);
  else
    parts.tables.remove_group(wanted.group, parts.clock());
  return written.error();
}

/// The group's offsets are off the disk.
caf::expected<metadata_saved> drop_settings(pointer self, const group_name& group) {
  auto& parts = self->state.parts;
  const auto settings = parts.tables.remove_group(group, parts.clock());
  if (!settings) return metadata_saved{};
  self->state.new_groups.erase(group);
  auto written = parts.files.replace(groups_file, parts.tables.groups_text());
  if (!written) {
    parts.tables.restore_group(group, *settings);
    return written.error();
  }
  self->state.copies.revisions.forget(group);
  groups_changed(self);
  return metadata_saved{};
}

/// Offsets first: a crash in between leaves a group that begins anew, and not offsets that a later
/// group of that name would take for its own.
caf::result<metadata_saved> drop(pointer self, const drop_group& request) {
  auto& state = self->state;
  const auto group = request.group;
  if (request.keeps_offsets && !state.parts.tables.offsets_of(group).empty())
    return write_group(self, {group, {.is_deleted = true}});
  state.offsets_changed |= state.parts.tables.forget_group(group);
  auto promise = self->make_response_promise<metadata_saved>();
  state.next_waiters.push_back([=](const caf::error& problem) mutable {
    if (problem) {
      promise.deliver(problem);
      return;
    }
    auto dropped = drop_settings(self, group);
    if (dropped)
      promise.deliver(*dropped);
    else
      promise.deliver(std::move(dropped.error()));
  });
  flush(self);
  return promise;
}

inbox::behavior_type metadata_store_actor(pointer self, metadata_store_parts parts) {
  make_safe(self);
  self->set_exit_handler([=](caf::exit_msg& message) {
    if (self->state.ending) return;
    self->state.ending = std::move(message.reason);
    end_copies(self);
    save_groups(self);
    flush(self); // and ends
  });
  self->state.parts = std::move(parts);
  if (self->state.parts.is_new_identity)
    write_identity(self->state.parts.files, self->state.parts.identity);
  begin_copies(self);
  const auto interval = self->state.parts.flush_interval;
  self->delayed_send(self, interval, write_offsets{});
  return {
    [=](const save_topics& all) { return write_topics(self, all); },
    [=](const save_offsets& changed) { take_offsets(self, changed); },
    [=](const forget_offsets& what) { forget(self, what); },
    [=](const load_offsets& query) -> caf::result<group_progress> {
      keep_epoch(self);
      return self->state.parts.tables.progress_of(query.group);
    },
    [=](const save_group& request) { return add_group(self, request.group); },
    [=](const set_group& request) { return write_group(self, request); },
    [=](const drop_group& request) { return drop(self, request); },
    [=](const flush_metadata&) { return flush_all(self); },
    [=](const copy_metadata& request) { return copy(self, request); },
    [=](const take_metadata& request) { return take(self, request.copy); },
    [=](const await_copy& request) { return await_member(self, request); },
    [=](const save_owners& changed) {
      if (self->state.parts.tables.set_owners(changed)) progress_changed(self, changed.group);
    },
    [=](const save_popped& changed) {
      if (!self->state.parts.tables.set_popped(changed)) return;
      self->state.offsets_changed = true;
      progress_changed(self, changed.group);
    },
    [=](const get_all_progress&) { return list_progress(self); },
    [=](const merge_progress& theirs) { return merge(self, theirs); },
    [=](const save_members& request) { return keep_members(self, request); },
    [=](const log_completed&) { complete_log(self); },
    [=](write_offsets) {
      flush(self);
      self->delayed_send(self, interval, write_offsets{});
    },
    [=](write_groups) { save_groups(self); },
    [=](tell_news) { tell_waiting(self); },
    [=](const end_waiting& reminder) { end_wait(self, reminder); },
    [=](const end_topic_wait& reminder) { give_up_slaves(self, reminder); },
    [=](get_consumer_positions) {
      const auto& tables = self->state.parts.tables;
      return retention_facts{tables.progress(), tables.retentions()};
    },
  };
}

} // namespace

void metadata_store::after_flush(pointer self, std::function<void(const caf::error&)> then) {
  self->state.next_waiters.push_back(std::move(then));
  flush(self);
}

caf::result<metadata_saved> metadata_store::flush_all(pointer self) {
  auto promise = self->make_response_promise<metadata_saved>();
  after_flush(self, [=](const caf::error& problem) { answer(promise, problem); });
  return promise;
}

metadata_store_handle spawn_metadata_store(caf::actor_system& system, placement where,
                                           metadata_store_parts parts) {
  if (where == placement::own_thread)
    return caf::actor_cast<metadata_store_handle>(
      system.spawn<caf::detached>(metadata_store_actor, std::move(parts)));
  return caf::actor_cast<metadata_store_handle>(
    system.spawn(metadata_store_actor, std::move(parts)));
}

} // namespace cafmq
