#include "actors/broker/consumer_group/group_lite_actor.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>

#include "actors/broker/consumer_group/group_legacy_actor.hpp"
#include "actors/broker/consumer_group/group_pops_actor.hpp"
#include "actors/broker/consumer_group/pop_memory_actor.hpp"
#include "actors/broker/consumer_group/pop_steps_actor.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/pop_rules.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::consumers::lite {

namespace {

using std::chrono::milliseconds;
using open_queue = lite_state::one_queue;
using reading = lite_queue::reading;

constexpr milliseconds scan_suspend{15'000};
/// Between reads that bring nothing, as without longPollingEnable.
constexpr milliseconds read_pause{100};
/// A pop whose time is over waits this much longer for reads that may bring its messages.
constexpr milliseconds read_grace{250};
constexpr std::size_t waiting_pops_max = 10'000;

/// A queue holds one waiting read for each reader.
constexpr std::array<const char*, 3> reader_names{"lite scan", "lite fetch", "lite search"};

lite_state::reader& reader_of(open_queue& of, reading kind) {
  return of.readers.at(static_cast<std::size_t>(kind));
}

void note_progress(pointer self) {
  self->state.pops.is_unsaved = true;
  save_soon(self);
}

// -- the queues -----------------------------------------------------------------------------------

bool is_lite_progress_in(const pop_progress& saved, const local_queue& queue) {
  return saved.queue.id == queue.id && lite_name_in(saved.queue)
         && stored_queue_of(saved.queue) == queue;
}

/// Null while the group is being moved there, or another member has the queue.
open_queue* claim_and_open(pointer self, const local_queue& queue) {
  auto& state = self->state;
  if (!claim_for_pops(self, queue)) return nullptr;
  if (const auto known = state.lite.queues.find(queue); known != state.lite.queues.end())
    return &known->second;
  commit_pops(self); // the group may have had other consumers until now
  std::vector<pop_progress> saved;
  if (state.offsets.find(queue).offset != no_offset)
    for (const auto& one : state.parts.popped)
      if (is_lite_progress_in(one, queue)) saved.push_back(one);
  const auto from =
    is_retry_topic(queue.topic) ? consume_from::first_offset : consume_from::last_offset;
  lite_queue content{progress_in(state, queue, from), saved, state.parts.bounds(queue).max,
                     self->clock().now(), state.parts.clock()};
  end_popping(self, queue);
  note_progress(self);
  return &state.lite.queues.emplace(queue, open_queue{std::move(content), ++state.pops.last_number})
            .first->second;
}

/// The group's parent topic, or the number of its queues, may have changed.
void use_parent(pointer self, const topic_name& topic, std::int32_t queues) {
  auto& all = self->state.lite;
  const auto changed = [&] {
    return make_error(errc::invalid_parameter, "group " + self->state.parts.group.value
                                                 + " accepts only lite consumers of topic "
                                                 + topic.value);
  };
  if (self->state.pops.waiting.contains(topic)) refuse_pops(self, topic, changed());
  if (all.topic == topic && all.queue_count == queues) return;
  if (all.topic != topic) refuse_waiting(self, changed());
  all.topic = topic;
  all.queue_count = queues;
  forget_popped(self, topic, queues);
}

caf::error too_many_backlogs(const consumer_group_state& state) {
  return make_error(errc::system_busy, "group " + state.parts.group.value
                                         + " has unconsumed messages in "
                                         + std::to_string(lite_queue::backlogs_max)
                                         + " lite topics of one queue of " + state.lite.topic.value
                                         + "; consume them, or set " + lite_expiration_attribute);
}

// -- reading --------------------------------------------------------------------------------------

void start_read(pointer self, const local_queue& queue, open_queue& of, reading kind,
                const lite_queue::range& asked) {
  auto pull =
    pull_for_pops(self->state, queue, of.content.history(),
                  reader_names.at(static_cast<std::size_t>(kind)), asked.from, asked.count);
  if (kind == reading::scan) pull.suspend = scan_suspend;
  reader_of(of, kind).is_busy = true;
  const auto end_read = [=, number = of.number]() -> open_queue* {
    const auto known = self->state.lite.queues.find(queue);
    if (known == self->state.lite.queues.end() || known->second.number != number) return nullptr;
    reader_of(known->second, kind).is_busy = false;
    return &known->second;
  };
  read_for_pops(
    self, std::move(pull),
    [=, began = self->clock().now()](const pulled_messages& found, read_end how) {
      auto* mine = end_read();
      if (mine == nullptr) return;
      if (how == read_end::revoked) return serve(self);
      if (mine->content.take(kind, asked, found))
        note_progress(self);
      else
        reader_of(*mine, kind).rests_until = began + read_pause;
      serve(self);
      if (found.count > 0) limit_read_ahead(self->state);
    },
    [=](const caf::error& why) {
      if (end_read() != nullptr) refuse_waiting(self, why);
    });
}

void start_reads(pointer self, const local_queue& queue, open_queue& of,
                 const lite_queue::names& offered) {
  for (const auto kind : {reading::fetch, reading::search, reading::scan}) {
    const auto& reader = reader_of(of, kind);
    if (reader.is_busy || reader.rests_until > self->clock().now()) continue;
    if (const auto asked = of.content.next_read(kind, offered))
      start_read(self, queue, of, kind, *asked);
  }
}

/// Whether a read is in flight that does not just wait for new messages.
bool is_catching_up(const consumer_group_state& state, const local_queue& queue, open_queue& of) {
  return reader_of(of, reading::fetch).is_busy || reader_of(of, reading::search).is_busy
         || (reader_of(of, reading::scan).is_busy
             && of.content.scanned() < state.parts.bounds(queue).max);
}

// -- giving ---------------------------------------------------------------------------------------

/// The ready lite topics of the members that wait, oldest first.
struct offer {
  lite_queue::names all;
  std::map<client_id, lite_queue::names> by_member;
};

offer offer_of(const lite_state& state, lite_queue& content) {
  const auto& subscriptions = state.subscriptions;
  const auto ready = content.ready(
    [&](std::string_view name) { return subscriptions.subscribers(name) != nullptr; });
  offer result;
  if (ready.empty()) return result;
  for (const auto& one : state.waiting)
    result.by_member.try_emplace(one.wanted.client);
  for (const auto name : ready)
    for (const auto& client : *subscriptions.subscribers(name)) {
      const auto theirs = result.by_member.find(client);
      if (theirs == result.by_member.end()) continue;
      theirs->second.push_back(name);
      if (result.all.empty() || result.all.back() != name) result.all.push_back(name);
    }
  return result;
}

void serve_queue(pointer self, const local_queue& queue, open_queue& of) {
  auto& all = self->state.lite;
  const auto now = self->clock().now();
  of.content.expire(now);
  const auto offered = offer_of(all, of.content);
  start_reads(self, queue, of, offered.all);
  if (offered.all.empty()) return;
  for (const auto& dead : of.content.give_dead(offered.all, all.deliveries_max, now))
    store_dead_letter(self, queue, dead, queue.topic);
  std::erase_if(all.waiting, [&](lite_state::waiting_pop& one) {
    const auto& theirs = offered.by_member.at(one.wanted.client);
    if (one.wanted.purpose == pop_purpose::look) {
      popped_lite seen;
      seen.messages.count = 1;
      if (!theirs.empty()) one.promise.deliver(std::move(seen));
      return !theirs.empty();
    }
    auto messages = of.content.give(theirs, one.wanted, now);
    if (messages.count == 0) return false;
    note_progress(self);
    one.promise.deliver(
      popped_lite{self->state.parts.reads.responses.charged(std::move(messages))});
    return true;
  });
}

/// Reminders cannot be taken back, so one is only added where it is the earliest.
void wake_by(pointer self, lite_queue::time_point next) {
  const auto now = self->clock().now();
  next = std::max(next, now + milliseconds{1});
  auto& reminder = self->state.lite.reminder;
  if (reminder > now && reminder <= next) return;
  reminder = next;
  self->delayed_send(self, next - now, look_at_lite{});
}

} // namespace

void serve(pointer self) {
  auto& all = self->state.lite;
  end_pops_if(all.waiting, [](const auto& one) { return !one.wanted.lease.is_valid(); });
  if (all.waiting.empty()) return;
  const auto now = self->clock().now();
  auto next = lite_queue::time_point::max();
  milliseconds grace{0};
  bool is_full = false;
  const auto first = all.turn++;
  // Resent dead letters are in the retry topic. Its queues follow the parent's.
  const auto count = all.queue_count + all.waiting.back().wanted.retry_queues;
  for (std::int32_t i = 0; i < count; ++i) {
    const auto id = static_cast<std::int32_t>((first + i) % count);
    const auto queue = id < all.queue_count ? local_queue{all.topic, {id}}
                                            : local_queue{retry_topic_of(self->state.parts.group),
                                                          {id - all.queue_count}};
    auto* of = claim_and_open(self, queue);
    if (of == nullptr) continue;
    serve_queue(self, queue, *of);
    if (is_catching_up(self->state, queue, *of)) grace = read_grace;
    is_full = is_full || of->content.is_full();
    next = std::min(next, of->content.next_expiry().value_or(next));
    for (const auto& reader : of->readers)
      if (reader.rests_until > now) next = std::min(next, reader.rests_until);
  }
  std::erase_if(all.waiting, [&](lite_state::waiting_pop& one) {
    if (one.until + grace > now) {
      next = std::min<lite_queue::time_point>(next, one.until + grace);
      return false;
    }
    if (is_full)
      one.promise.deliver(too_many_backlogs(self->state));
    else
      one.promise.deliver(popped_lite{});
    return true;
  });
  if (!all.waiting.empty()) wake_by(self, next);
}

caf::result<popped_lite> take_pop(pointer self, pop_lite& wanted) {
  auto& all = self->state.lite;
  if (auto refused = check_pop(wanted)) return refused;
  if (all.waiting.size() >= waiting_pops_max)
    return make_error(errc::system_busy, "group " + wanted.group.value + " has "
                                           + std::to_string(waiting_pops_max)
                                           + " waiting requests for messages, which is the limit");
  use_parent(self, wanted.topic, wanted.queues);
  all.deliveries_max = wanted.deliveries_max;
  all.expiration = wanted.expiration;
  const auto now = self->clock().now();
  const bool is_current = all.subscriptions.hear(wanted.client, wanted.revision, now);
  if (auto displaced = all.subscriptions.take_displaced(wanted.client); !displaced.empty())
    return popped_lite{.displaced = std::move(displaced)};
  if (!is_current) return popped_lite{.needs_sync = true};
  wanted.count_max = std::min(wanted.count_max, pop_count_limit);
  for (auto& [queue, of] : all.queues)
    of.content.repeat(wanted.attempt);
  auto promise = self->make_response_promise<popped_lite>();
  const auto until = now + std::max(wanted.suspend, milliseconds{0});
  all.waiting.push_back({std::move(wanted), promise, until});
  serve(self);
  return promise;
}

caf::result<lite_topics_synced> take_sync(pointer self, const sync_lite_topics& request) {
  auto& state = self->state;
  use_parent(self, request.topic, request.queues);
  const bool seeks = request.start != lite_start::last;
  // Opening fixes where a new group starts, so it gets what is sent from now on.
  for (local_queue queue{request.topic, {0}}; queue.id.value < request.queues; ++queue.id.value) {
    const auto* of = claim_and_open(self, queue);
    if (seeks && of == nullptr)
      return make_error(errc::system_busy,
                        "group " + request.group.value + " is being moved; try again");
    if (seeks && !of->content.has_room_for(request.names.size())) return too_many_backlogs(state);
  }
  if (auto refused = state.lite.subscriptions.sync(request, self->clock().now())) return refused;
  for (auto& [queue, of] : state.lite.queues)
    for (const auto& name : request.names)
      if (seeks && queue.topic == request.topic)
        of.content.seek(name, request, state.parts.bounds(queue), state.parts.clock());
      else
        of.content.resume(name);
  if (seeks) note_progress(self);
  std::erase_if(state.lite.waiting, [&](lite_state::waiting_pop& one) {
    auto displaced = state.lite.subscriptions.take_displaced(one.wanted.client);
    if (displaced.empty()) return false;
    one.promise.deliver(popped_lite{.displaced = std::move(displaced)});
    return true;
  });
  serve(self);
  return lite_topics_synced{};
}

bool is_lite_receipt(const pop_receipt& receipt, const settle_popped& request) {
  const auto& topic = receipt.queue.topic;
  return topic == request.lite_parent
         || (!request.lite_parent.value.empty() && is_retry_topic(topic));
}

bool settle(pointer self, const pop_receipt& receipt, const settle_popped& request) {
  auto* of = claim_and_open(self, receipt.queue);
  if (of != nullptr && request.outcome == pop_outcome::verify)
    return of->content.is_finished(receipt, is_own_receipt(self->state, receipt));
  if (of == nullptr
      || !of->content.settle(receipt, request.outcome, std::min(request.after, invisible_limit),
                             self->clock().now()))
    return false;
  note_progress(self);
  return true;
}

void tend(pointer self) {
  auto& state = self->state;
  state.lite.subscriptions.expire(self->clock().now());
  const auto expiration = state.lite.expiration.count();
  for (auto& [queue, of] : state.lite.queues) {
    const auto bounds = state.parts.bounds(queue);
    // Behind the scan a lite topic may have newer messages.
    const bool knows_idle = of.content.scanned() >= bounds.max || of.content.is_full();
    const auto idle_before = expiration > 0 && knows_idle ? state.parts.clock() - expiration : 0;
    if (of.content.trim(bounds.min, idle_before)) note_progress(self);
  }
  serve(self);
}

void refuse_waiting(pointer self, const caf::error& why) {
  for (auto& one : std::exchange(self->state.lite.waiting, {}))
    one.promise.deliver(why);
}

void open(pointer self, const local_queue& queue) { claim_and_open(self, queue); }

void save_progress(pointer self, std::vector<pop_progress>& all) {
  auto& state = self->state;
  if (state.lite.queues.empty()) return;
  for (const auto& [queue, of] : state.lite.queues) {
    commit_popped(self, queue, of.content.committed(), of.content.history());
    of.content.save(all, self->clock().now(), state.parts.clock());
  }
  tell_offsets(self);
}

std::set<local_queue> known_queues(const consumer_group_state& state) {
  std::set<local_queue> result;
  for (const auto& [queue, of] : state.lite.queues)
    result.insert(queue);
  for (const auto& saved : state.parts.popped)
    if (lite_name_in(saved.queue)) result.insert(stored_queue_of(saved.queue));
  return result;
}

bool forget_queue(consumer_group_state& state, const local_queue& queue) {
  std::erase_if(state.parts.popped,
                [&](const pop_progress& saved) { return is_lite_progress_in(saved, queue); });
  return state.lite.queues.erase(queue) > 0;
}

} // namespace cafmq::consumers::lite
