#include "actors/broker/deferred/transaction/transaction_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <map>
#include <optional>
#include <utility>

#include "actors/broker/deferred/delivery_actor.hpp"
#include "actors/broker/deferred/due_batches.hpp"
#include "actors/broker/deferred/transaction/transaction_catch_up_actor.hpp"
#include "actors/broker/deferred/transaction/transaction_state_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/errors.hpp"
#include "messages/trace_context.hpp"

namespace cafmq::transactions {

namespace {

constexpr std::int32_t read_bytes_max = 1024 * 1024;
constexpr std::int64_t read_span_max = 1'024;
constexpr std::size_t early_requests_max = 100'000;

local_broker_handle host(pointer self) { return self->state.parts.broker; }

/// What is under way to be read.
struct reading : wanted_records {
  std::size_t at = 0;

  local_pull next() const {
    local_pull pull;
    pull.group.value = transaction_group;
    pull.client.value = "transactions";
    pull.topic.value = topic;
    pull.from = offsets[at];
    // Neighbours come together, with those between them that nobody wants.
    const auto span = offsets.back() - pull.from + 1;
    pull.count_max = static_cast<std::int32_t>(std::min(span, read_span_max));
    pull.bytes_max = read_bytes_max;
    return pull;
  }

  /// False: what is wanted next cannot be seen yet, since the slaves do not have it.
  bool take(const pulled_messages& found) {
    const auto before = at;
    for_each_record(found.records.span(), [&](const record_view& record) {
      while (at < offsets.size() && offsets[at] < record.offset)
        ++at;
      if (at < offsets.size() && offsets[at] == record.offset) {
        ++at;
        use(record);
      }
    });
    while (at < offsets.size() && offsets[at] < found.next)
      ++at;
    if (at > before) return true;
    ++at;
    return found.status != pull_status::no_new_message;
  }
};

void go_on(pointer self, const std::shared_ptr<reading>& wanted) {
  while (wanted->at < wanted->offsets.size()) {
    const auto pull = wanted->next();
    if (const auto found = self->state.parts.read(pull)) {
      if (!wanted->take(*found)) return wanted->then(false);
      continue;
    }
    make_request(self, self->state.parts.cold_reader, caf::infinite, pull)
      .then(
        [=](const pulled_messages& found) {
          if (!wanted->take(found)) return wanted->then(false);
          go_on(self, wanted);
        },
        [=](const caf::error& why) {
          log::debug("half-unread", "half messages cannot be read now: ", sentence(why));
          wanted->then(false);
        });
    return;
  }
  wanted->then(true);
}

} // namespace

void read(pointer self, wanted_records wanted) {
  go_on(self, std::make_shared<reading>(reading{std::move(wanted)}));
}

namespace {

// -- decisions ------------------------------------------------------------------------------------

/// Ends a transaction as its producer says.
transaction_end follow(pointer self, decisions& all, const record_view& half,
                       const transaction_decision& wanted) {
  auto& state = self->state;
  if (wanted.state == transaction_state::commit || planted(bug::commit_rolled_back)) {
    auto message = for_consumers(half);
    if (message && !state.parts.deletions().covers(message->own.topic.value, half.position)) {
      all.committed.add_committed(std::move(*message),
                                  facts_of(half).first < state.parts.former_end, half.position);
      return transaction_end::committed;
    }
    log::warn("transaction-without-topic",
              log::one_message{wanted.unique_key, trace_id_in(half.properties)},
              " is committed, but its topic was deleted; the message is dropped");
  } else if (state.parts.count_rollback) {
    const topic_name topic{own_topic_of(half.properties)};
    if (!state.parts.deletions().covers(topic.value, half.position))
      state.parts.count_rollback(topic);
  }
  return transaction_end::rolled_back;
}

void carry_out(pointer self, const std::shared_ptr<decisions>& all);

/// The former master may have ended it without writing a note, and then that outcome stays.
void judge_inherited(pointer self, const std::shared_ptr<decisions>& all, std::size_t index,
                     const record_view& half) {
  const auto kept = std::make_shared<std::vector<std::uint8_t>>();
  encode_copy(*kept, half, half.topic, half.properties);
  ++all->lookups;
  const auto judge = [=, at = half.offset,
                      position = half.position](std::optional<transaction_end> earlier) {
    auto copy = check_record(*kept).record;
    copy.offset = at;
    copy.position = position;
    if (earlier == transaction_end::open)
      earlier = follow(self, *all, copy, all->request.decisions[index]);
    if (earlier)
      all->endings.push_back({index, at, facts_of(copy).first, *earlier});
    else
      self->state.table.release(at);
    carry_out(self, all);
  };
  find_earlier_outcome(self, half, all->request.decisions[index].state, judge);
}

/// Whether `origin` can be the position of the batch that brought `half`, or of a copy of it. After
/// a loss the log continues with the record of the cut, which shifts the positions of new records.
bool has_origin(const transaction_parts& parts, decisions& all, const record_view& half,
                log_position origin) {
  if (origin.value <= 0 || origin == half.position) return true;
  if (origin > half.position) return false;
  const auto first = facts_of(half).first;
  const auto [known, is_new] = all.origins.try_emplace(origin);
  if (is_new) known->second = {parts.end_before(origin), parts.end_before(origin + 1)};
  if (first < parts.end_before({0})) return true; // its segment has expired
  const auto [there, behind] = known->second;
  return behind > there && (there >= parts.former_end || first < parts.former_end);
}

/// The half message of a decision is read: does it fit?
void judge(pointer self, const std::shared_ptr<decisions>& all, const record_view& half) {
  auto& state = self->state;
  const auto found = all->open.extract(half.offset);
  const auto index = found.mapped();
  const auto& wanted = all->request.decisions[index];
  const auto facts = facts_of(half);
  const auto& is_permitted = all->request.is_permitted;
  if (facts.unique_key != wanted.unique_key || facts.group != all->request.producer_group.value
      || !has_origin(state.parts, *all, half, origin_of(all->request.decisions, index))
      || (is_permitted && !is_permitted({own_topic_of(half.properties)}))) {
    state.table.release(half.offset);
    all->answer.ends[index] = transaction_end::gone;
    return;
  }
  if (facts.first < state.parts.former_end) return judge_inherited(self, all, index, half);
  all->endings.push_back({index, half.offset, facts.first, follow(self, *all, half, wanted)});
}

void decide(pointer self, const std::shared_ptr<decisions>& all);

/// Follows each lookup, and acts after the last.
void carry_out(pointer self, const std::shared_ptr<decisions>& all) {
  if (--all->lookups > 0) return;
  for (const auto& [at, index] : std::exchange(all->open, {}))
    self->state.table.release(at); // it cannot be read now: it stays open
  delivering::deliver(self, host(self), message_type::transaction, all->committed.take(), [=] {
    for (const auto& one : std::exchange(all->endings, {})) {
      self->state.table.end(one.at, one.first, one.how);
      all->answer.ends[one.index] = one.how;
    }
    note_soon(self);
    decide(self, all);
    decide_waiting(self);
  });
}

void decide(pointer self, const std::shared_ptr<decisions>& all) {
  // RocketMQ's clients do not repeat a decision.
  if (!self->state.has_begun) return self->state.waiting.push_back(all);
  auto& table = self->state.table;
  table.grow(self->state.parts.end(half_topic));
  std::erase_if(all->undecided, [&](std::size_t index) {
    const auto& wanted = all->request.decisions[index];
    const auto found = table.find(wanted.half);
    all->answer.ends[index] = found.end;
    if (found.end != transaction_end::open || wanted.state == transaction_state::unknown)
      return true;
    if (found.is_held) return false;
    table.hold(found.at);
    all->open.emplace(found.at, index);
    return true;
  });
  if (all->open.empty()) {
    if (all->undecided.empty())
      confirm(self, all);
    else
      self->state.waiting.push_back(all);
    return;
  }
  std::vector<queue_offset> places;
  for (const auto& [at, index] : all->open)
    places.push_back(at);
  all->lookups = 1;
  read(self,
       {half_topic, std::move(places), [=](const record_view& half) { judge(self, all, half); },
        [=](bool) { carry_out(self, all); }});
}

/// A rollback keeps its `commit_only_mark`, and so names no open transaction.
void heed_marks(std::vector<transaction_decision>& all) {
  for (auto& one : all)
    if (one.state == transaction_state::commit)
      one.half = without_mark(one.half);
    else if (one.state == transaction_state::rollback && is_commit_only(one.half))
      log::info("rollback-ignored", "the transaction of ", log::one_message{one.unique_key, {}},
                " stays open: its sender is gone, and the producer that rolls it back may belong "
                "to another application");
}

caf::error too_early() {
  return make_error(errc::system_busy,
                    "the broker is still loading its open transactions; try again");
}

caf::result<transactions_ended> take(pointer self, local_decisions& request) {
  auto& state = self->state;
  if (request.producer_group.value == transaction_group) {
    std::erase_if(request.decisions, is_origin_entry);
    return record_decision(self, request);
  }
  if (!state.has_begun && state.waiting.size() >= early_requests_max) return too_early();
  look_later(self);
  heed_marks(request.decisions);
  const auto all = std::make_shared<decisions>(state.parts.batch_bytes_max);
  all->request = std::move(request);
  all->answer.ends.resize(all->request.decisions.size());
  for (std::size_t i = 0; i < all->request.decisions.size(); ++i)
    if (!is_origin_entry(all->request.decisions[i])) all->undecided.push_back(i);
  all->promise = self->make_response_promise<transactions_ended>();
  auto promise = all->promise;
  decide(self, all);
  return promise;
}

} // namespace

void decide_waiting(pointer self) {
  for (const auto& all : std::exchange(self->state.waiting, {}))
    decide(self, all);
}

namespace {

// -- the beginning --------------------------------------------------------------------------------

/// The first offset of a topic's queue that has not expired.
queue_offset first_kept(pointer self, std::string_view topic) {
  local_pull oldest;
  oldest.group.value = transaction_group;
  oldest.topic.value = topic;
  oldest.from = {-1}; // the answer to an offset that cannot be says where the queue begins
  const auto found = self->state.parts.read(oldest);
  return found ? found->min : queue_offset{};
}

void begin_later(pointer self) {
  self->state.has_failed = true;
  look_later(self);
}

/// Like `read`, but the next step starts from the mailbox: there may be very many of them.
void read_step(pointer self, wanted_records wanted) {
  wanted.then = [self, then = std::move(wanted.then)](bool all_tried) {
    self->send(self, recovery_step{[=] { then(all_tried); }});
  };
  read(self, std::move(wanted));
}

/// What is open is read as a whole, since of several copies only the last one counts.
void read_open(pointer self) {
  auto& state = self->state;
  constexpr std::size_t at_once = 1'024;
  auto wanted = state.table.unread(at_once);
  std::erase_if(wanted, [&](queue_offset one) { return one >= state.parts.former_end; });
  if (wanted.empty()) {
    state.has_begun = true;
    settle_inherited_later(self, std::chrono::minutes{1});
    note_soon(self);
    look_later(self);
    return decide_waiting(self);
  }
  read_step(
    self,
    {half_topic, wanted,
     [=](const record_view& half) { self->state.table.learn(half, self->state.parts.skipped); },
     [=](bool all_tried) {
       if (!all_tried) return begin_later(self);
       self->state.table.pass(wanted,
                              self->state.parts.clock()); // those that the disk has damaged
       read_open(self);
     }});
}

/// Without the offsets that were given to other half messages after it was written.
half_note valid_part(pointer self, const record_view& record) {
  auto note = read_note(record);
  const auto end = self->state.parts.end_before(record.position);
  std::erase_if(note.ended, [end](const ended_half& one) { return one.at >= end; });
  if (note.settled) note.settled->halves = std::min(note.settled->halves, end);
  return note;
}

void read_notes(pointer self, queue_offset from) {
  constexpr std::int64_t at_once = 4'096;
  const auto end = std::min(self->state.parts.end(half_ends_topic), from + at_once);
  if (from >= end) return read_open(self);
  std::vector<queue_offset> wanted;
  for (auto note = from; note < end; note = note + 1)
    wanted.push_back(note);
  read_step(self, {half_ends_topic, std::move(wanted),
                   [=](const record_view& note) {
                     self->state.table.learn(valid_part(self, note), note.offset);
                   },
                   [=](bool all_tried) {
                     if (!all_tried) return begin_later(self);
                     read_notes(self, end);
                   }});
}

void begin_at(pointer self, const settled_halves& known) {
  auto& state = self->state;
  state.table = transaction_table{state.config, known};
  state.table.expire(first_kept(self, half_topic));
  state.table.grow(state.parts.end(half_topic));
  read_notes(self, std::max(known.notes, first_kept(self, half_ends_topic)));
}

/// The store may be RocketMQ's, which keeps its progress like the offsets of a group.
void begin_as_rocketmq(pointer self) {
  make_request(self, self->state.parts.metadata_store, caf::infinite,
               load_offsets{{std::string{transaction_group}}})
    .then(
      [=](const group_progress& progress) {
        settled_halves known;
        for (const auto& position : progress.offsets) {
          if (position.queue.topic.value == half_topic) known.halves = position.offset;
          if (position.queue.topic.value == half_ends_topic) known.notes = position.offset;
        }
        begin_at(self, known);
      },
      [=](const caf::error&) { begin_at(self, {}); });
}

/// The last note says how far the former master was. One that the disk has damaged is as if it were
/// not there.
void begin_behind(pointer self, queue_offset notes_end) {
  if (notes_end <= first_kept(self, half_ends_topic)) return begin_as_rocketmq(self);
  const auto last = std::make_shared<std::optional<half_note>>();
  read_step(self, {half_ends_topic,
                   {notes_end + -1},
                   [=](const record_view& note) { *last = valid_part(self, note); },
                   [=](bool all_tried) {
                     if (!all_tried) return begin_later(self);
                     if (!*last) return begin_behind(self, notes_end + -1);
                     if (!(*last)->settled) return begin_as_rocketmq(self);
                     begin_at(self, *(*last)->settled);
                   }});
}

} // namespace

void begin(pointer self) {
  auto& state = self->state;
  state.table = transaction_table{state.config};
  if (state.parts.end(half_topic).value > 0)
    return begin_behind(self, state.parts.end(half_ends_topic));
  state.has_begun = true;
}

namespace {

/// Until it is known which have ended, all count as open: a drain must not take them for done.
delayed_count count_open(pointer self) {
  auto& state = self->state;
  const auto end = state.parts.end(half_topic);
  if (!state.has_begun) return {end - first_kept(self, half_topic)};
  state.table.grow(end);
  return {state.table.open_count()};
}

caf::behavior transaction_actor(pointer self, const broker_config& config,
                                const transaction_parts& parts) {
  make_safe(self);
  self->state.config = transaction_settings_of(config);
  self->state.parts = parts;
  self->set_exit_handler([=](caf::exit_msg& message) {
    self->state.parts.report_inherited(false);
    self->state.parts = {};
    self->quit(std::move(message.reason));
  });
  parts.report_inherited(parts.former_end.value > 0);
  begin(self);
  return {
    [=](local_decisions& request) { return take(self, request); },
    [=](const list_transactions& request) -> caf::result<open_transactions> {
      if (!self->state.has_begun) return too_early();
      return list(self, request);
    },
    [=](const get_delayed_count&) { return count_open(self); },
    [=](const level_used&) { look_later(self); },
    check_catch_up{self},
    [](const recovery_step& step) { step.run(); },
    [=](note_ends) {
      self->state.notes.is_due = false;
      write_note(self);
    },
    [=](const look_at_open& reminder) { look(self, reminder); },
    [=](const delivering::refused_delivery& one) {
      delivering::deliver_again(self, host(self), one, self->state.parts.deletions());
    },
  };
}

} // namespace

} // namespace cafmq::transactions

namespace cafmq {

transaction_desk_handle spawn_transactions(caf::actor_system& system, const broker_config& config,
                                           transaction_parts parts) {
  auto* home = parts.home;
  return caf::actor_cast<transaction_desk_handle>(
    spawn_in(home, system, transactions::transaction_actor, config, std::move(parts)));
}

} // namespace cafmq
