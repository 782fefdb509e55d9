#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"
#include "actors/rules/confirmation.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

// The metadata store and the log: a master appends its changes, and a slave applies them.

namespace cafmq::metadata_store {

namespace {

using changed_file = checkpoint_files::file;

/// The progress of all groups gathers for this long between two records.
constexpr std::chrono::milliseconds append_interval{20};
/// While the log refuses, each attempt encodes a whole snapshot.
constexpr std::chrono::milliseconds append_retry_interval{1'000};
constexpr std::size_t early_followers_max = 100;

commit_log_handle writer_of(pointer self) { return self->state.parts.commit_log; }

void note_applied(pointer self, const metadata_entry& entry) {
  auto& parts = self->state.parts;
  if (std::holds_alternative<topic_changes>(entry))
    parts.checkpoints.note_changed(changed_file::topics);
  else if (std::holds_alternative<group_changes>(entry))
    parts.checkpoints.note_changed(changed_file::groups);
  else if (std::holds_alternative<save_owners>(entry)
             ? parts.history.is_ahead()
             : !std::holds_alternative<log_expiry>(entry)
                 && !std::holds_alternative<cut_changes>(entry))
    parts.checkpoints.note_changed(changed_file::offsets);
  if (parts.tables.take_offsets_to_save()) parts.checkpoints.note_changed(changed_file::offsets);
}

void note_replayed(pointer self) {
  for (const auto which : checkpoint_files::all)
    self->state.parts.checkpoints.note_changed(which);
}

void schedule_append(pointer self) {
  auto& state = self->state;
  if (!state.parts.history.is_append_due() || state.is_handing_over
      || std::exchange(state.is_append_scheduled, true))
    return;
  const auto rest = state.next_append - self->clock().now();
  if (rest.count() > 0)
    self->delayed_send(self, rest, append_changes{});
  else
    self->send(self, append_changes{});
}

/// `then` hears whether the log has `more`. The tables must not change before it knows, so the
/// actor takes no other message until the commit log has responded.
void append(pointer self, const metadata_change& more, const std::function<void(bool)>& then,
            bool has_grants = false) {
  auto& state = self->state;
  auto& history = state.parts.history;
  if (state.is_appending)
    return state.next_appends.push_back([=] { append(self, more, then, has_grants); });
  if (!history.is_leading()) return then(false);
  keep_epoch(self);
  if (more.empty() && (!history.is_append_due() || state.is_handing_over)) return then(true);
  const auto records =
    std::make_shared<metadata_history::append>(history.begin_append(state.parts.tables, more));
  const auto finish = [=](bool is_written) {
    auto& now = self->state;
    now.is_appending = false;
    now.has_unsynced |= is_written;
    now.parts.checkpoints.note_logged(now.parts.history.end_append(*records, is_written));
    now.next_append = self->clock().now() + (is_written ? append_interval : append_retry_interval);
    then(is_written);
    for (const auto& next : std::exchange(now.next_appends, {}))
      next();
    schedule_append(self);
  };
  state.is_appending = true;
  self
    ->request(writer_of(self), caf::infinite,
              append_metadata{records->first, records->bodies, has_grants})
    .await([=](const metadata_saved&) { finish(true); },
           [=](const caf::error& why) {
             log::debug("metadata-not-logged",
                        "metadata changes stay in the files for now: ", sentence(why));
             finish(false);
           });
}

caf::expected<void> write_instead(pointer self, const metadata_entry& entry) {
  const auto& tables = self->state.parts.tables;
  if (const auto* topics = std::get_if<topic_changes>(&entry))
    return write_file(self, changed_file::topics, tables.topics_text(*topics));
  return write_file(self, changed_file::groups, tables.groups_text(std::get<group_changes>(entry)));
}

void announce(pointer self, metadata_learned learned) {
  auto& parts = self->state.parts;
  if (!self->state.listener) return;
  const auto& now = parts.tables.settings().values;
  const auto before = std::exchange(parts.applied_settings.values, now);
  for (const auto& [key, value] : before)
    if (!now.contains(key)) learned.settings.emplace(key, std::nullopt);
  for (const auto& [key, value] : now)
    if (const auto known = before.find(key); known == before.end() || known->second != value)
      learned.settings.emplace(key, value);
  learned.log_id = parts.tables.log_id();
  self->send(self->state.listener, std::move(learned));
}

log_description description_of(const metadata_store_parts& parts) {
  return {parts.tables.log_id(), parts.history.has_messages(), parts.history.valid_snapshot(),
          parts.is_synchronous && parts.identity.members.size() <= 1};
}

log_description admit_follower(pointer self) {
  auto& history = self->state.parts.history;
  history.require_replay();
  auto result = description_of(self->state.parts);
  if (history.is_append_due()) append_due(self, [] {});
  return result;
}

/// The record comes before the first message at a reused offset. An acting slave stays in the epoch
/// of its master, so its cut is at the end of that.
void publish_cuts(pointer self) {
  auto& parts = self->state.parts;
  if (std::exchange(self->state.expects_lossy_cut, false)) {
    const auto epoch = parts.past.epoch() + (self->state.role == metadata_role::acting ? 1 : 0);
    change(self, cut_changes{{{epoch, parts.clock()}}});
    append_due(self, [] {});
  }
  if (const auto tracking = tracking_row(parts.past.epoch());
      parts.history.is_leading() && tracking.cut_epoch > 0
      && parts.tables.cuts().find(tracking) == nullptr)
    change(self, cut_changes{{}, {tracking}});
  const std::lock_guard lock{parts.cuts->mutex};
  parts.cuts->table = parts.tables.cuts();
}

} // namespace

void change(pointer self, metadata_entry entry) {
  auto& parts = self->state.parts;
  if (!parts.tables.apply(entry)) return;
  note_applied(self, entry);
  parts.history.note(std::move(entry));
  schedule_append(self);
}

void mark_epoch(pointer self) {
  auto& parts = self->state.parts;
  if (!parts.history.is_leading()) return;
  parts.history.note(parts.tables.expiry());
  schedule_append(self);
}

void save_reader(pointer self, const checked_reader& reader) {
  auto& state = self->state;
  if (state.role == metadata_role::following) return;
  const cut_changes entry{{}, {reader}};
  change(self, entry);
  // If a crash loses this row, a consumer is sent back over the messages that it has got since. So
  // the row does not wait for `append_interval`, but it does while the log refuses.
  if (const auto rest = state.next_append - self->clock().now();
      rest.count() > 0 && rest <= append_interval && !std::exchange(state.has_early_append, true))
    self->send(self, append_changes{.is_early = true});
  const std::lock_guard lock{state.parts.cuts->mutex};
  state.parts.cuts->table.apply(entry);
}

void define(pointer self, const metadata_entry& entry, const flush_waiter& then) {
  append(self, {entry}, [=](bool is_logged) {
    auto& parts = self->state.parts;
    if (!is_logged)
      if (const auto written = write_instead(self, entry); !written) return then(written.error());
    parts.tables.apply(entry);
    const bool changes_offsets = parts.tables.take_offsets_to_save();
    if (changes_offsets) parts.checkpoints.note_changed(changed_file::offsets);
    if (is_logged) {
      note_applied(self, entry);
      // It stands even if the sync fails. `confirm` says so to an operator.
      return after_flush(self, [=](const caf::error&) { then({}); });
    }
    parts.history.note_unlogged();
    schedule_append(self);
    if (changes_offsets) flush(self); // the two files disagree until then
    then({});
  });
}

void note_unlogged(pointer self) {
  auto& parts = self->state.parts;
  parts.checkpoints.note_changed(changed_file::offsets);
  parts.history.note_unlogged();
  schedule_append(self);
}

void append_due(pointer self, const std::function<void()>& then) {
  append(self, {}, [=](bool) { then(); });
}

void keep_epoch(pointer self) {
  auto& parts = self->state.parts;
  if (parts.past.epoch() != parts.tables.log_epoch() && parts.tables.settle(parts.past) > 0)
    note_unlogged(self);
}

void announce_tables(pointer self) {
  const auto& tables = self->state.parts.tables;
  announce(self, {topics_document{tables.topics_version(), tables.topics(), {}}, tables.groups()});
}

void catch_up(pointer self) {
  auto& parts = self->state.parts;
  if (self->state.role != metadata_role::following) return;
  const bool had_mark = parts.history.mark().has_value();
  auto done = parts.history.catch_up(parts.tables);
  parts.checkpoints.note_logged(done.bytes);
  if (done.is_replayed) {
    note_replayed(self);
    if (!had_mark) flush(self); // else the next start would take the files for newer than the log
  }
  if (!done.lists_definitions) return announce_tables(self);
  metadata_learned learned;
  for (auto& entry : done.entries) {
    if (!done.is_replayed) note_applied(self, entry);
    if (auto* topics = std::get_if<topic_changes>(&entry))
      learned.topics.push_back(std::move(*topics));
    else if (auto* groups = std::get_if<group_changes>(&entry))
      learned.groups.push_back(std::move(*groups));
  }
  if (!learned.topics.empty() || !learned.groups.empty()
      || parts.applied_settings != parts.tables.settings())
    announce(self, std::move(learned));
}

void apply_rest(pointer self) {
  auto& parts = self->state.parts;
  if (parts.history.take_over(parts.tables)) note_replayed(self);
}

metadata_role_changed take_role(pointer self, metadata_role role) {
  auto& state = self->state;
  auto& parts = state.parts;
  const bool is_first = !state.listener;
  state.listener = caf::actor_cast<local_broker_handle>(self->current_sender());
  state.is_handing_over = false;
  const auto former = std::exchange(state.role, role);
  if (former == metadata_role::following && role != former) apply_rest(self);
  parts.history.set_leading(role == metadata_role::leading);
  keep_epoch(self);
  // D29: only a log that nothing was ever written to gets an identity.
  if (parts.history.is_leading() && parts.tables.topics().empty() && !parts.history.has_messages())
    change(self, log_identity{parts.identity.id});
  publish_cuts(self);
  if (former != role && parts.history.has_log())
    announce_tables(self);
  else if (is_first)
    announce(self, {});
  if (role == metadata_role::leading)
    for (auto& promise : std::exchange(state.early_followers, {}))
      promise.deliver(admit_follower(self));
  else
    refuse_early_followers(self);
  schedule_append(self);
  return {parts.tables.known_groups(), parts.tables.settings().values};
}

caf::result<log_description> describe(pointer self, const describe_log& request) {
  auto& state = self->state;
  if (request.follower == 0) return description_of(state.parts);
  if (state.role == metadata_role::leading) return admit_follower(self);
  // The log source lets slaves in a moment before the broker leads.
  if (state.early_followers.size() >= early_followers_max) refuse_early_followers(self);
  return state.early_followers.emplace_back(self->make_response_promise<log_description>());
}

void refuse_early_followers(pointer self) {
  for (auto& promise : std::exchange(self->state.early_followers, {}))
    promise.deliver(make_error(errc::is_slave, "this replica is not the master"));
}

caf::result<send_receipt> confirm(pointer self, std::chrono::milliseconds patience) {
  if (!self->state.parts.history.has_log()) return send_receipt{};
  auto promise = self->make_response_promise<send_receipt>();
  const bool has_grants = patience == until_safe_from_elections;
  // Later changes that a full disk keeps out of the log do not concern these grants.
  const auto sync_and_ask = [=](bool is_logged) {
    if (has_grants && !is_logged) self->state.parts.checkpoints.note_changed(changed_file::offsets);
    after_flush(self, [=, response = promise](const caf::error& problem) mutable {
      const bool is_in_files = !is_logged && self->state.parts.history.is_ahead();
      if (problem && has_grants)
        response.deliver(make_error(errc::io_error, sentence(problem)));
      else if (problem && !is_in_files) // a definition is in its file whether the log syncs or not
        response.deliver(make_error(
          errc::outcome_unknown, "the change is made, but the disk fails: " + sentence(problem)));
      else
        response.delegate(writer_of(self),
                          confirm_log{is_in_files || self->state.is_handing_over, patience});
    });
  };
  if (has_grants)
    append(
      self, {},
      [=](bool is_logged) { sync_and_ask(is_logged && !self->state.parts.history.is_ahead()); },
      true);
  else
    sync_and_ask(false);
  return promise;
}

} // namespace cafmq::metadata_store
