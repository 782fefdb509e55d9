#include <caf/actor_cast.hpp>
#include <iterator>
#include <utility>

#include "actors/broker/deferred/delivery_actor.hpp"
#include "actors/broker/deferred/transaction/transaction_state_actor.hpp"

namespace cafmq::transactions {

namespace {

constexpr std::chrono::milliseconds between_notes{20};

/// A committed message is itself the record of its commit. Other outcomes need a note.
bool needs_note(const decisions& all) {
  for (std::size_t i = 0; i < all.answer.ends.size(); ++i) {
    const auto end = all.answer.ends[i];
    if (all.request.decisions[i].state != transaction_state::unknown && end != transaction_end::open
        && end != transaction_end::committed)
      return true;
  }
  return false;
}

void confirm_stored(note_progress& notes) {
  while (!notes.unconfirmed.empty() && notes.unconfirmed.front().ends <= notes.stored) {
    auto& all = *notes.unconfirmed.front().all;
    all.promise.deliver(std::move(all.answer));
    notes.unconfirmed.pop_front();
  }
}

} // namespace

void note_soon(pointer self) {
  if (!std::exchange(self->state.notes.is_due, true))
    self->delayed_send(self, between_notes, note_ends{});
}

void write_note(pointer self) {
  auto& state = self->state;
  if (state.notes.stored < state.notes.taken || state.table.unnoted_count() == 0) return;
  auto ended = state.table.take_ended();
  state.notes.taken += std::ssize(ended);
  due_batch note{{{std::string{half_ends_topic}}, {0}}, 1, {}, false};
  encode_note(note.drafts, ended, state.table.settled(), state.parts.clock());
  delivering::deliver(self, state.parts.broker, message_type::transaction, {std::move(note)},
                      [self, ended = std::move(ended)] {
                        auto& now = self->state;
                        now.table.noted(now.parts.end(half_ends_topic) + -1, ended);
                        now.notes.stored = now.notes.taken;
                        confirm_stored(now.notes);
                        if (!now.notes.unconfirmed.empty()) return write_note(self);
                        note_soon(self);
                      });
}

void confirm(pointer self, const std::shared_ptr<decisions>& all) {
  auto& notes = self->state.notes;
  const auto ends = notes.taken + self->state.table.unnoted_count();
  if (ends == notes.stored || !needs_note(*all)) {
    all->promise.deliver(std::move(all->answer));
    return;
  }
  notes.unconfirmed.push_back({ends, all});
  write_note(self);
}

} // namespace cafmq::transactions
