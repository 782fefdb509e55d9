#include "actors/broker/message_queue/message_queue_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <map>
#include <set>
#include <utility>

#include "actors/broker/message_queue/pull_wait_list.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/controlling.hpp"
#include "messages/message_carrier.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/storing.hpp"

namespace cafmq::queue {

/// A reminder to itself: some pull has waited long enough.
struct check_deadlines {};

} // namespace cafmq::queue

CAFMQ_LOCAL_MESSAGE(cafmq::queue::check_deadlines)

namespace cafmq {

namespace {

using queue::check_deadlines;
using inbox = extended_handle<message_queue_handle, void(check_deadlines)>;
using pull_promise = caf::typed_response_promise<pulled_messages>;

struct waiting_client {
  pull_promise promise;
  pull_reader_handle reader; ///< null: the queue reads for it
};

struct message_queue_state {
  static inline const char* name = "message_queue";

  message_queue_parts parts;
  std::shared_ptr<topic_meter> meter; ///< null without counters
  pull_wait_list waiting;
  std::map<pull_wait_list::ticket, waiting_client> promises;
  std::set<pull_wait_list::ticket> looked_through;    ///< another actor reads for them
  std::optional<pull_wait_list::time_point> reminder; ///< the earliest one under way
  queue_offset min;                                   ///< as last read, and so are the others
  queue_offset max;
  queue_history history;
};

using pointer = inbox::stateful_pointer<message_queue_state>;

/// nullopt: the disk would have to be asked.
std::optional<pulled_messages> read(pointer self, const local_pull& pull) {
  auto& state = self->state;
  auto result = state.parts.read(pull);
  if (!result) return result;
  state.min = result->min;
  state.max = result->max;
  state.history = result->history;
  if (state.meter)
    state.parts.counters->count_pulled(pull, *result, state.meter.get(), self->clock().now());
  return result;
}

pull_promise take_promise(pointer self, pull_wait_list::ticket id) {
  auto found = self->state.promises.find(id);
  auto promise = std::move(found->second.promise);
  self->state.promises.erase(found);
  return promise;
}

void answer(pointer self, pull_wait_list::ticket id, pulled_messages what) {
  self->state.waiting.take(id);
  take_promise(self, id).deliver(std::move(what));
}

void hand_over(pointer self, pull_wait_list::ticket id, const pull_reader_handle& reader) {
  auto pull = self->state.waiting.take(id);
  take_promise(self, id).delegate(reader, std::move(pull));
}

pull_reader_handle cold_reader_of(pointer self) { return self->state.parts.cold_reader; }

/// Reminders cannot be taken back, so one is only added where it is the earliest.
void remind(pointer self) {
  auto& state = self->state;
  auto next = state.waiting.next_deadline();
  if (!next || (state.reminder && *state.reminder <= *next)) return;
  state.reminder = next;
  self->delayed_send(self, *next - self->clock().now(), check_deadlines{});
}

/// Whether the pull's offset belongs to an earlier topic of this name; the store, which answers for
/// the life of the log, is told of the present topic.
bool is_of_former_topic(const message_queue_state& state, local_pull& pull) {
  const auto created = state.parts.topic_created;
  const auto known = std::exchange(pull.history.topic_created, created);
  return known != 0 && created != 0 && known != created;
}

/// Nothing of the new topic was seen yet: its consumer begins at its first message.
std::optional<pulled_messages> begin_again(pointer self, local_pull& pull) {
  pull.from = {-1}; // the answer to an offset that cannot be says where the queue begins
  pull.history.log_epoch = 0;
  auto result = read(self, pull);
  if (result) result->status = pull_status::history_changed;
  return result;
}

pulled_messages nothing_for(const message_queue_state& state, const local_pull& pull) {
  pulled_messages empty;
  empty.next = pull.from;
  empty.min = state.min;
  empty.max = state.max;
  empty.history = state.history;
  return empty;
}

caf::result<pulled_messages> take_pull(pointer self, local_pull& pull) {
  auto& state = self->state;
  if (is_of_former_topic(state, pull))
    if (auto start = begin_again(self, pull)) return std::move(*start);
  const auto& readers = state.parts.readers;
  const auto reader = readers ? readers->reader_for(self->current_sender()) : pull_reader_handle{};
  if (reader && pull.from < state.parts.shown_max()) return self->delegate(reader, std::move(pull));
  auto found = read(self, pull);
  if (!found) return self->delegate(state.parts.cold_reader, std::move(pull));
  if (found->status != pull_status::no_new_message || pull.suspend.count() <= 0)
    return std::move(*found);
  auto parked = state.waiting.park(std::move(pull), self->clock().now());
  if (!parked) return parked.error();
  if (parked->replaced) {
    const auto& [id, earlier] = *parked->replaced;
    take_promise(self, id).deliver(nothing_for(state, earlier));
  }
  auto promise = self->make_response_promise<pulled_messages>();
  state.promises.emplace(parked->id, waiting_client{promise, reader});
  remind(self);
  return promise;
}

void go_on(pointer self, pull_wait_list::ticket id);

/// Whether a filter wants the messages that have come is for `reader` to see. Where it wants none,
/// the pull goes on waiting.
void look_through(pointer self, pull_wait_list::ticket id, const pull_reader_handle& reader) {
  if (!self->state.looked_through.insert(id).second) return;
  const auto still_waits = [=] {
    self->state.looked_through.erase(id);
    return self->state.promises.contains(id);
  };
  make_request(self, reader, caf::infinite, self->state.waiting.at(id))
    .then(
      [=](pulled_messages& found) {
        if (!still_waits()) return;
        if (found.status != pull_status::no_matched_message || found.next < found.max) {
          answer(self, id, std::move(found));
          return;
        }
        self->state.waiting.pass(id, found.next, self->clock().now());
        go_on(self, id); // more may have come meanwhile
        remind(self);
      },
      [=](caf::error& why) {
        if (!still_waits()) return;
        self->state.waiting.take(id);
        take_promise(self, id).deliver(std::move(why));
      });
}

/// The queue has messages at the offset of a waiting pull.
void go_on(pointer self, pull_wait_list::ticket id) {
  auto& state = self->state;
  const auto& pull = state.waiting.at(id);
  const bool has_condition = !pull.filter.properties.empty();
  if (const auto reader = state.promises.at(id).reader;
      reader && !has_condition && pull.from < state.parts.shown_max())
    return pull.filter.codes.empty() && !pull.selects ? hand_over(self, id, reader)
                                                      : look_through(self, id, reader);
  auto found = read(self, pull);
  if (!found && has_condition) return look_through(self, id, cold_reader_of(self));
  if (!found) return hand_over(self, id, cold_reader_of(self));
  const auto is_at_end = found->next >= found->max;
  if (found->status == pull_status::no_matched_message && is_at_end)
    state.waiting.pass(id, found->next, self->clock().now());
  else if (found->status != pull_status::no_new_message)
    answer(self, id, std::move(*found));
}

/// The time of a waiting pull is up: it is answered with what there is, usually nothing.
void give_up(pointer self, pull_wait_list::ticket id) {
  auto& state = self->state;
  auto found = read(self, state.waiting.at(id));
  if (!found) return hand_over(self, id, cold_reader_of(self));
  if (found->status == pull_status::no_new_message && state.waiting.has_passed(id))
    found->status = pull_status::no_matched_message;
  answer(self, id, std::move(*found));
}

void serve_due(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  if (state.reminder && *state.reminder <= now) state.reminder.reset();
  for (auto id : state.waiting.due(now))
    give_up(self, id);
  remind(self);
}

void stop(pointer self, caf::error why) {
  auto& state = self->state;
  const auto& queue = state.parts.queue;
  auto refusal =
    make_error(errc::service_not_available, "queue " + std::to_string(queue.id.value) + " of topic "
                                              + queue.topic.value + " is closed");
  for (auto& [id, client] : std::exchange(state.promises, {}))
    client.promise.deliver(refusal);
  state.parts = {};
  self->quit(std::move(why));
}

inbox::behavior_type message_queue_actor(pointer self, std::size_t waiting_pulls_max,
                                         message_queue_parts parts) {
  make_safe(self);
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  auto& state = self->state;
  state.parts = std::move(parts);
  if (state.parts.counters) state.meter = state.parts.counters->topics.of(state.parts.queue.topic);
  state.waiting = pull_wait_list{waiting_pulls_max};
  self->send(state.parts.commit_log, watch_queue{state.parts.queue});
  return {
    [=](local_pull& pull) { return take_pull(self, pull); },
    [=](const get_queue_bounds& query) {
      return self->delegate(self->state.parts.cold_reader, query);
    },
    [=](const search_offset& query) {
      return self->delegate(self->state.parts.cold_reader, query);
    },
    [=](const queue_advanced& news) {
      for (auto id : self->state.waiting.reached(news.max))
        go_on(self, id);
      remind(self); // those that were passed over wait less now
    },
    [=](check_deadlines) { serve_due(self); },
    [=](const end_waiting_pulls& request) {
      for (const auto id : self->state.waiting.reached({INT64_MAX}))
        if (const auto& pull = self->state.waiting.at(id); request.ends(pull))
          answer(self, id, nothing_for(self->state, pull));
    },
  };
}

} // namespace

message_queue_handle spawn_message_queue(caf::actor_system& system, std::size_t waiting_pulls_max,
                                         message_queue_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, message_queue_actor, waiting_pulls_max, std::move(parts));
}

} // namespace cafmq
