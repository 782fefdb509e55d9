#include <utility>

#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/errors.hpp"

// How the metadata gets to the disk: the log is synced, and then the files that are due are
// written.

namespace cafmq::metadata_store {

namespace {

using checkpoint_file = checkpoint_files::file;

struct checkpoint {
  std::vector<std::pair<checkpoint_file, std::string>> texts;
  std::string delays; ///< goes with the offsets; empty: there are none
};

std::string marked(const metadata_store_parts& parts, const std::string& text) {
  const auto mark = parts.history.mark();
  return mark ? with_mark(text, *mark) : text;
}

caf::expected<void> replace_file(metadata_store_parts& parts, checkpoint_file which,
                                 const std::string& text) {
  auto written = parts.files.replace(name_of(which), text);
  if (written) parts.checkpoints.note_stored(which, text);
  return written;
}

std::string text_for(metadata_store_parts& parts, checkpoint_file which) {
  if (which == checkpoint_file::topics) return parts.tables.topics_text();
  if (which == checkpoint_file::groups) return parts.tables.groups_text();
  return parts.tables.offsets_text(parts.clock());
}

bool is_due(const metadata_store_state& state, checkpoint_file which) {
  using enum checkpoint_files::urgency;
  const auto& history = state.parts.history;
  const auto how = state.ending ? stopping : history.is_ahead() ? changed : amortized;
  return state.parts.checkpoints.is_due(which, how, history.mark());
}

/// The flush in progress has ended. After an error its files are due again.
void finish_flush(pointer self, const checkpoint& taken, const caf::error& problem) {
  auto& state = self->state;
  state.is_flushing = false;
  if (problem) {
    for (const auto& [which, text] : taken.texts)
      state.parts.checkpoints.note_changed(which);
    log::error("offsets-not-saved",
               "the metadata was not written to the disk and is tried again: ", sentence(problem));
  }
  for (const auto& go_on : std::exchange(state.flush_waiters, {}))
    go_on(problem);
  const auto has_more = [&](checkpoint_file which) { return is_due(state, which); };
  const bool goes_on =
    state.ending && !problem && std::ranges::any_of(checkpoint_files::all, has_more);
  if (goes_on || !state.next_waiters.empty()) return flush(self);
  if (!state.ending || state.is_flushing) return;
  state.listener = nullptr;
  self->quit(std::move(*state.ending));
}

void write_checkpoint(pointer self, const checkpoint& taken, std::uint64_t writes) {
  auto& parts = self->state.parts;
  caf::expected<void> written = caf::unit;
  for (const auto& [which, text] : taken.texts) {
    // `write_file` may have written a newer table meanwhile.
    if (which != checkpoint_file::offsets && writes != self->state.direct_writes)
      parts.checkpoints.note_changed(which);
    else if (written)
      written = replace_file(parts, which, text);
  }
  if (written && !taken.delays.empty()) written = parts.files.replace(delays_file, taken.delays);
  finish_flush(self, taken, written ? caf::error{} : written.error());
}

/// First everything that the offsets count has to be on the disk: after a power cut, new messages
/// would have the offsets that the groups have passed already.
void sync_and_write(pointer self) {
  auto& state = self->state;
  auto& parts = state.parts;
  const auto taken = std::make_shared<checkpoint>();
  for (const auto which : checkpoint_files::all) {
    if (!is_due(state, which)) continue;
    parts.checkpoints.note_taken(which);
    taken->texts.emplace_back(which, marked(parts, text_for(parts, which)));
    if (which == checkpoint_file::offsets) taken->delays = parts.tables.delays_text();
  }
  const auto writes = state.direct_writes;
  const bool had_unsynced = std::exchange(state.has_unsynced, false);
  if (!parts.commit_log || (taken->texts.empty() && !had_unsynced))
    return write_checkpoint(self, *taken, writes);
  make_request(self, parts.commit_log, caf::infinite, sync_log{})
    .then([=](const log_synced&) { write_checkpoint(self, *taken, writes); },
          [=](const caf::error& why) {
            self->state.has_unsynced |= had_unsynced;
            finish_flush(self, *taken, why);
          });
}

} // namespace

void flush(pointer self) {
  auto& state = self->state;
  if (std::exchange(state.is_flushing, true)) return;
  state.flush_waiters = std::exchange(state.next_waiters, {});
  append_due(self, [self] { sync_and_write(self); });
}

void after_flush(pointer self, flush_waiter then) {
  self->state.next_waiters.push_back(std::move(then));
  flush(self);
}

caf::result<metadata_saved> flush_all(pointer self) {
  auto promise = self->make_response_promise<metadata_saved>();
  after_flush(self, [=](const caf::error& problem) { answer(promise, problem); });
  return promise;
}

caf::expected<void> write_file(pointer self, checkpoint_file which, const std::string& text) {
  ++self->state.direct_writes;
  return replace_file(self->state.parts, which, marked(self->state.parts, text));
}

} // namespace cafmq::metadata_store
