#include "actors/broker/consumer_group/group_pops_actor.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_lite_actor.hpp"
#include "actors/broker/consumer_group/group_log_actor.hpp"
#include "actors/broker/consumer_group/pop_memory_actor.hpp"
#include "actors/broker/consumer_group/pop_selection_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/rules/pop_rules.hpp"
#include "actors/rules/start_position.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"
#include "messages/short_epoch.hpp"

namespace cafmq::consumers {

namespace {

using time_point = popped_queue::time_point;

constexpr const char* reader_of_new = "pops";
constexpr const char* reader_of_returned = "pops again";
/// How long a read waits for news before it is repeated.
constexpr std::chrono::milliseconds news_limit{15'000};
constexpr std::chrono::milliseconds short_polling{1'000};
constexpr std::size_t waiting_max = 10'000;
constexpr std::size_t light_queues_max = 10'000;
/// A lite pop whose time is over waits this much longer for reads, which may be for other members.
constexpr std::chrono::milliseconds lite_read_grace{250};

// -- the queues -----------------------------------------------------------------------------------

/// Of the pops that get the messages of this one.
const topic_name& topic_served(const popped_state& pops, const topic_name& stored) {
  const auto& lite = pops.lite;
  return !lite.topic.value.empty() && stored == lite.retries ? lite.topic : stored;
}

popped_state::one_queue restore_whole(pointer self, const pop_progress& begin) {
  auto& state = self->state;
  popped_state::one_queue result{popped_queue{begin, self->clock().now(), state.parts.clock()}};
  if (auto kept = state.pops.finished_early.extract(begin.queue))
    std::get<popped_queue>(result.kind).finished_early() = std::move(kept.mapped());
  // A new master does not show its newest messages yet, and the former one may have.
  const auto& past = state.parts.past;
  result.unsaved = {begin, log_epoch_of(state),
                    past.max ? past.max(begin.queue) : state.parts.bounds(begin.queue).max};
  return result;
}

/// They may have been given back since the last pop.
void open_for(pointer self, const std::deque<popped_state::waiting_pop>& waiting) {
  const auto& last = waiting.back().wanted;
  const bool is_lite = waiting.back().is_lite();
  const auto is_for_all = [](const auto& one) { return one.wanted.queue.value < 0; };
  if (const auto any = std::ranges::find_if(waiting, is_for_all); any != waiting.end())
    for (queue_id id; id.value < last.queues; ++id.value)
      open_popped(self, {last.topic, id}, any->wanted.from, is_lite);
  else
    for (const auto& one : waiting)
      if (one.wanted.queue.value < last.queues)
        open_popped(self, {last.topic, one.wanted.queue}, one.wanted.from, is_lite);
  const auto& lite = self->state.pops.lite;
  for (queue_id id; is_lite && id.value < lite.retry_queues; ++id.value)
    open_popped(self, {lite.retries, id}, last.from, true);
}

/// New messages of these queues are read once the log has recorded that they are popped.
void record_opened(pointer self, const topic_name& topic) {
  std::vector<std::pair<local_queue, std::uint64_t>> opened;
  for (const auto& [queue, of] : queues_in(self->state.pops, topic))
    if (of->unsaved.take_needs_record() && log_epoch_of(self->state) != 0) {
      of->reads = popped_state::reading::what_is_there;
      opened.emplace_back(*queue, of->number);
    }
  if (opened.empty()) return;
  self->state.pops.is_unsaved = true;
  await_grants(self, [=](const caf::error& why) {
    auto& queues = self->state.pops.queues;
    for (const auto& [queue, number] : opened)
      if (const auto of = queues.find(queue); of != queues.end() && of->second.number == number) {
        of->second.reads = popped_state::reading::nothing;
        if (why) of->second.unsaved.record_again();
      }
    if (!why) return serve_pops(self, topic);
    refuse_pops(self, topic, make_error(errc::service_not_available, sentence(why)));
  });
}

// -- dead letters ---------------------------------------------------------------------------------

void bury_all(pointer self, const local_queue& queue, popped_state::one_queue& of,
              std::int32_t deliveries_max) {
  const auto now = self->clock().now();
  for (auto dead = of.content().give_dead(deliveries_max, now); dead.count > 0;
       dead = of.content().give_dead(deliveries_max, now))
    store_dead_letter(self, queue, dead, of.lite() != nullptr);
}

// -- reading --------------------------------------------------------------------------------------

local_pull question(pointer self, const local_queue& queue, const popped_queue::read_range& wanted,
                    const char* reader) {
  const auto& history = self->state.pops.queues.at(queue).content().history();
  return pull_for_pops(self->state, queue, history, reader, wanted.from, wanted.count);
}

std::shared_ptr<const record_selector> selector_in(const popped_state& pops,
                                                   const topic_name& topic) {
  const auto known = pops.selectors.find(topic);
  return known == pops.selectors.end() ? nullptr : known->second;
}

/// What is read from now on is for this pop, and for all members that select other messages.
void adopt_filter(popped_state& pops, const popped_state::waiting_pop& pop) {
  const auto& topic = pop.wanted.topic;
  const auto& wanted = pop.selection ? pop.selection->filter : pop.wanted.filter;
  const auto selects = pop.selection ? pop.selection->selects : nullptr;
  if ((pops.filters[topic] == wanted && selector_in(pops, topic) == selects)
      || (pop.wanted.purpose != pop_purpose::take && !pop.selection && wanted == message_filter{}))
    return;
  set_filter(pops, topic, wanted, selects);
}

/// For messages that nobody had yet. Pre: pops wait for them.
void select_for_pops(popped_state& pops, local_pull& pull) {
  const auto& topic = topic_served(pops, pull.topic);
  assert(pops.waiting.contains(topic));
  const bool is_ordered = std::ranges::any_of(
    pops.waiting.at(topic), [](const auto& one) { return one.wanted.order != pop_order::none; });
  pull.filter = pops.filters[topic];
  pull.selects = selector_in(pops, topic);
  pull.purpose = is_ordered ? pull_purpose::ordered_pop : pull_purpose::pop;
}

bool has_other_filter(popped_state& pops, const local_pull& pull) {
  const auto& topic = topic_served(pops, pull.topic);
  return pops.filters[topic] != pull.filter || selector_in(pops, topic) != pull.selects;
}

/// Calls `use` with what was read, unless the queue was given up meanwhile.
template <class Use>
void read(pointer self, const local_queue& queue, const local_pull& pull, const Use& use) {
  const auto since = self->state.pops.queues.at(queue).number;
  const auto find = [=]() -> popped_state::one_queue* {
    const auto known = self->state.pops.queues.find(queue);
    if (known == self->state.pops.queues.end() || known->second.number != since) return nullptr;
    return &known->second;
  };
  read_for_pops(
    self, pull,
    [=](const pulled_messages& found, read_end how) {
      auto* of = find();
      if (of == nullptr) return;
      const auto before = of->content().read_mark();
      use(*of, how == read_end::revoked ? nullptr : &found);
      // Messages that nobody needs any more, or that do not match the filter, are passed.
      if (of->content().read_mark() != before) note_change(self, *of);
      serve_pops(self, topic_name{topic_served(self->state.pops, queue.topic)});
      if (found.count > 0) limit_read_ahead(self->state);
    },
    [=](const caf::error& why) {
      auto* of = find();
      if (of == nullptr) return;
      use(*of, nullptr);
      refuse_pops(self, topic_served(self->state.pops, queue.topic), why);
    });
}

void read_again(pointer self, const local_queue& queue, popped_state::one_queue& of) {
  auto wanted = of.content().next_again();
  if (of.is_reading_again || !wanted) return;
  of.is_reading_again = true;
  auto pull = question(self, queue, *wanted, reader_of_returned);
  auto selected = pull;
  select_for_pops(self->state.pops, selected);
  if (wanted->is_backlog)
    pull = selected;
  else if (selected.filter != message_filter{})
    wanted->selects = std::make_shared<const record_selector>(lazy_selector(selected.filter));
  else
    wanted->selects = selected.selects;
  read(self, queue, pull, [=](popped_state::one_queue& mine, const pulled_messages* found) {
    mine.is_reading_again = false;
    if (has_other_filter(self->state.pops, selected)) return;
    if (found != nullptr) mine.content().take_again(*wanted, *found, self->clock().now());
  });
}

void read_new(pointer self, const local_queue& queue, popped_state::one_queue& of,
              const std::deque<popped_state::waiting_pop>& waiting) {
  using reading = popped_state::reading;
  const auto wanted = of.content().next_new();
  if (of.reads != reading::nothing || !wanted) return;
  auto& pops = self->state.pops;
  const auto now = self->clock().now();
  auto pull = question(self, queue, *wanted, reader_of_new);
  select_for_pops(pops, pull);
  of.reads = reading::what_is_there;
  if (of.empty_for >= waiting.back().number) { // nothing is there: wait for news
    const auto last =
      std::ranges::max_element(waiting, {}, &popped_state::waiting_pop::until)->until;
    const auto rest = std::chrono::ceil<std::chrono::milliseconds>(last - now);
    if (rest.count() <= 0 || now < of.rests_until) {
      of.reads = reading::nothing;
      return;
    }
    pull.suspend = std::min(rest, news_limit);
    of.reads = reading::news;
  }
  const auto number = pops.last_number;
  read(self, queue, pull, [=](popped_state::one_queue& mine, const pulled_messages* found) {
    mine.reads = reading::nothing;
    mine.rests_until = {};
    if (found == nullptr || has_other_filter(self->state.pops, pull)) return;
    mine.content().take_new(*wanted, *found, self->clock().now());
    if (found->status == pull_status::found || found->next < found->max) return;
    mine.empty_for = number;
    if (const auto end = now + std::min(pull.suspend, short_polling); end > self->clock().now())
      mine.rests_until = end;
  });
}

/// A message that a consumer has given up becomes a dead letter even if nobody pops again.
void read_given_up(pointer self, const local_queue& queue, queue_offset offset) {
  const popped_queue::read_range wanted{offset, 1};
  read(self, queue, question(self, queue, wanted, reader_of_returned),
       [=](popped_state::one_queue& mine, const pulled_messages* found) {
         if (found == nullptr) return;
         mine.content().take_again(wanted, *found, self->clock().now());
         bury_all(self, queue, mine, INT32_MAX); // only pops know the limit of deliveries
       });
}

// -- giving ---------------------------------------------------------------------------------------

/// Nothing that is read now can help it, and its time is over.
bool is_over(pointer self, const popped_state::waiting_pop& one) {
  const auto now = self->clock().now();
  if (one.until > now) return false;
  if (one.is_lite() && one.until + lite_read_grace <= now) return true;
  return std::ranges::none_of(queues_in(self->state.pops, one.wanted.topic),
                              [](const auto& open) { return is_being_read(*open.second); });
}

/// Reminders cannot be taken back, so one is only added where it is the earliest.
void remind_by(pointer self, const topic_name& topic, time_point next) {
  const auto now = self->clock().now();
  next = std::max(next, now + std::chrono::milliseconds{1});
  auto& reminder = self->state.pops.reminders[topic];
  if (reminder > now && reminder <= next) return;
  reminder = next;
  self->delayed_send(self, next - now, look_at_popped{topic, next});
}

void remind(pointer self, const topic_name& topic) {
  auto& pops = self->state.pops;
  const auto waiting = pops.waiting.find(topic);
  if (waiting == pops.waiting.end()) return;
  auto next =
    std::ranges::min_element(waiting->second, {}, &popped_state::waiting_pop::until)->until;
  const auto now = self->clock().now();
  for (const auto& [queue, of] : queues_in(pops, topic)) {
    if (const auto expiry = of->content().next_expiry()) next = std::min(next, *expiry);
    if (of->rests_until > now) next = std::min(next, of->rests_until);
  }
  if (!pops.with_singles.empty()) next = std::min(next, now + short_polling); // caches may be empty
  // Each look goes through all pops, so those of a large group end together: up to 0.5 s late.
  if (const auto count = std::ssize(waiting->second); count > 100)
    next = std::max(next, now + count * std::chrono::microseconds{50});
  remind_by(self, topic, next);
}

} // namespace

void note_change(pointer self, popped_state::one_queue& of) {
  of.is_changed = true;
  save_soon(self);
}

popped_state::one_queue* open_popped(pointer self, const local_queue& queue, consume_from from,
                                     bool is_lite) {
  auto& state = self->state;
  auto& queues = state.pops.queues;
  if (const auto known = queues.find(queue);
      known != queues.end() && (known->second.lite() != nullptr) != is_lite) {
    commit_pops(self);
    queues.erase(known);
  }
  if (!claim_for_pops(self, queue)) return nullptr;
  if (const auto known = queues.find(queue); known != queues.end()) return &known->second;
  auto& made = queues
                 .emplace(queue, is_lite ? popped_state::one_queue{lite::restore(self, queue)}
                                         : restore_whole(self, progress_in(state, queue, from)))
                 .first->second;
  made.number = ++state.pops.last_number;
  forget_progress(state, queue);
  note_change(self, made);
  return &made;
}

void serve_pops(pointer self, const topic_name& topic) {
  auto& pops = self->state.pops;
  const auto found = pops.waiting.find(topic);
  if (found == pops.waiting.end()) return;
  auto& waiting = found->second;
  // What was read ahead must not outlast a pause or a permission.
  end_pops_if(waiting, [](const auto& one) { return !one.wanted.lease.is_valid(); });
  if (waiting.empty()) return static_cast<void>(pops.waiting.erase(found));
  const bool is_lite = waiting.back().is_lite();
  open_for(self, waiting);
  record_opened(self, topic);
  auto queues = queues_in(pops, topic);
  std::erase_if(queues,
                [=](const auto& one) { return (one.second->lite() != nullptr) != is_lite; });
  for (const auto& [queue, of] : queues) {
    of->content().expire(self->clock().now());
    if (auto* whole = std::get_if<popped_queue>(&of->kind); whole != nullptr && whole->has_unused())
      whole->drop_expired(self->state.parts.bounds(*queue).min);
  }
  if (is_lite) lite::offer(self, waiting);
  for (const auto& [queue, of] : queues)
    bury_all(self, *queue, *of, waiting.back().wanted.deliveries_max);
  const auto count = waiting.size();
  answer_waiting(self, waiting);
  if (!waiting.empty()) {
    if (is_lite && waiting.size() != count) lite::offer(self, waiting);
    for (const auto& [queue, of] : queues) {
      of->content().make_room();
      read_again(self, *queue, *of);
      read_new(self, *queue, *of, waiting);
    }
  }
  std::erase_if(waiting, [=](auto& one) {
    if (!is_over(self, one)) return false;
    const auto why = is_lite ? lite::check_room(self->state) : caf::error{};
    why ? one.refuse(why) : one.respond();
    return true;
  });
  if (waiting.empty())
    pops.waiting.erase(found);
  else
    remind(self, topic);
}

caf::error check_new_pop(const consumer_group_state& state, const local_pop& wanted) {
  if (auto refused = check_pop(wanted)) return refused;
  if (wanted.order != pop_order::none && wanted.purpose == pop_purpose::take)
    if (auto refused = check_may_grant(state)) return refused;
  const auto waiting = state.pops.waiting.find(wanted.topic);
  if (wanted.purpose == pop_purpose::count_others || waiting == state.pops.waiting.end()
      || waiting->second.size() < waiting_max)
    return {};
  return make_error(errc::system_busy, "group " + wanted.group.value + " has "
                                         + std::to_string(waiting_max)
                                         + " waiting requests for messages, which is the limit");
}

void add_pop(pointer self, popped_state::waiting_pop pop) {
  auto& pops = self->state.pops;
  auto& wanted = pop.wanted;
  wanted.count_max = std::min(wanted.count_max, pop_count_limit);
  forget_popped(self, wanted.topic, wanted.queues); // the topic may have lost some
  const bool takes = wanted.purpose == pop_purpose::take;
  if (!wanted.is_handover && !pop.is_lite())
    pop.selection = self->state.machine.membership().wishes().selection_for(
      wanted.client, wanted.topic, wanted.filter);
  adopt_filter(pops, pop);
  for (const auto& [queue, of] : queues_in(pops, wanted.topic))
    if (takes && !wanted.is_handover) of->content().repeat(wanted.attempt);
  const auto topic = wanted.topic;
  const auto now = self->clock().now();
  const auto until = pop.until = now + std::max(wanted.suspend, std::chrono::milliseconds{0});
  pop.number = ++pops.last_number;
  auto& waiting = pops.waiting[topic];
  const bool has_turn = waiting.empty() || !are_alike(pops, waiting.back(), pop);
  waiting.push_back(std::move(pop));
  if (!has_turn && until > now)
    remind_by(self, topic, until); // behind others
  else
    serve_pops(self, topic);
}

caf::result<popped_messages> pop(pointer self, local_pop& wanted) {
  auto& pops = self->state.pops;
  if (auto refused = check_new_pop(self->state, wanted)) return refused;
  if (!pops.lite.topic.value.empty())
    refuse_pops(self, std::exchange(pops.lite.topic, {}),
                make_error(errc::invalid_parameter,
                           "group " + wanted.group.value + " is no longer a lite group"));
  if (auto known = answer_without_reading(self->state, wanted)) return std::move(*known);
  if (wanted.topic.value.starts_with(light_prefix) && pops.filters.size() >= light_queues_max
      && !pops.filters.contains(wanted.topic))
    return make_error(errc::system_busy, "group " + wanted.group.value + " pops from "
                                           + std::to_string(light_queues_max)
                                           + " light queues, which is the limit");
  pops.last_pop = self->clock().now();
  auto promise = self->make_response_promise<popped_messages>();
  add_pop(self, {std::move(wanted), promise});
  return promise;
}

namespace {

/// Whether an offset of that time still means the same message, and nobody else has the queue.
bool is_sound(const consumer_group_state& state, const pop_receipt& receipt) {
  const auto owner = state.machine.owners().owner_of(receipt.queue);
  if (!owner.client.value.empty() && owner != popping_members()) return false;
  const auto now = state.machine.offsets().find(receipt.queue).history;
  const auto created = receipt.history.topic_created;
  if (created != 0 && now.topic_created != 0 && created != now.topic_created) return false;
  const auto& past = state.parts.past;
  const auto epoch = full_epoch(receipt.history.log_epoch, past.epoch());
  const auto behind = receipt.offset + 1;
  return epoch && past.settle(receipt.queue, behind, *epoch) == behind;
}

/// False: the receipt came too late.
bool settle_receipt(pointer self, const pop_receipt& receipt, const local_settlement& request) {
  if (!is_sound(self->state, receipt)) return false;
  // It was never popped here. Only a pop says whether the group begins at the end.
  if (const auto& state = self->state;
      state.machine.offsets().find(receipt.queue).offset == no_offset
      && (receipt.queue.topic.value.starts_with(light_prefix)
          || (!state.pops.queues.contains(receipt.queue)
              && !is_young_queue(state.machine.facts().first_local(receipt.queue)))))
    return false;
  const auto& parent = request.lite_parent;
  const bool is_lite =
    !parent.value.empty() && (receipt.queue.topic == parent || is_retry_topic(receipt.queue.topic));
  auto* of = open_popped(self, receipt.queue, consume_from::group_start, is_lite);
  if (of != nullptr && request.outcome == pop_outcome::verify)
    return of->content().is_finished(receipt, is_own_receipt(self->state, receipt));
  if (of == nullptr
      || !of->content().settle(receipt, request.outcome, std::min(request.after, invisible_limit),
                               self->clock().now(), request.is_from_proxy))
    return false;
  note_change(self, *of);
  if (request.outcome == pop_outcome::done)
    self->state.progress.moved(receipt.queue, self->clock().now());
  if (request.outcome == pop_outcome::hopeless) read_given_up(self, receipt.queue, receipt.offset);
  return true;
}

} // namespace

caf::result<popped_settled> settle_pops(pointer self, const local_settlement& request) {
  popped_settled result;
  std::set<topic_name> touched;
  std::int32_t at = 0;
  for (const auto& receipt : request.receipts) {
    if (settle_receipt(self, receipt, request))
      touched.insert(topic_served(self->state.pops, receipt.queue.topic));
    else
      result.late.push_back(at);
    ++at;
  }
  for (const auto& topic : std::set{self->state.pops.with_singles}) // before caches fill again
    serve_pops(self, topic);
  for (const auto& topic : touched) // others of their groups may be next
    serve_pops(self, topic);
  return result;
}

caf::result<popped_settled> reclaim_pops(pointer self, const reclaim_popped& request) {
  auto& state = self->state;
  end_pops_of(self, request.client, request.only_ends_pops ? topic_name{} : request.topic);
  if (request.only_ends_pops) return popped_settled{};
  const auto holder = key_number(request.client.value);
  const auto is_meant = [&](const local_queue& queue) {
    return queue.topic == request.topic || queue.topic == retry_topic_of(request.group);
  };
  // A new leader of the group has not opened its queues yet.
  std::map<local_queue, bool> saved_as_lite;
  for (const auto& saved : state.parts.popped)
    for (const auto* some : {&saved.open, &saved.ahead.open})
      if (std::ranges::count(*some, holder, &open_message::holder) > 0)
        saved_as_lite.emplace(stored_queue_of(saved.queue), lite_name_in(saved.queue).has_value());
  for (const auto& [queue, is_lite] : saved_as_lite)
    if (is_meant(queue)) open_popped(self, queue, consume_from::group_start, is_lite);
  std::map<local_queue, std::set<queue_offset>> renewed;
  for (const auto& one : request.receipts)
    renewed[one.queue].insert(one.offset);
  for (auto& [queue, of] : state.pops.queues)
    if (is_meant(queue)) of.content().reclaim(holder, renewed[queue]);
  return popped_settled{};
}

void wake_pops(pointer self) {
  for (const auto& [topic, waiting] : self->state.pops.waiting)
    self->send(self, look_at_popped{topic, self->clock().now()});
}

void look_at_pops(pointer self, const look_at_popped& reminder) {
  auto& known = self->state.pops.reminders;
  if (const auto last = known.find(reminder.topic);
      last != known.end() && last->second == reminder.at)
    known.erase(last);
  serve_pops(self, reminder.topic);
}

} // namespace cafmq::consumers
