#include "actors/client/simple_consumer/simple_consumer_actor.hpp"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <list>
#include <map>
#include <utility>

#include "actors/client/absent_topic.hpp"
#include "actors/client/simple_consumer/initial_connections.hpp"
#include "actors/client/simple_consumer/receive_course.hpp"
#include "actors/rules/pop_rules.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/message_carrier.hpp"
#include "messages/names.hpp"

namespace cafmq::receiving {

/// Reminders to itself: go on with what waits,
struct look_again {};
/// and tell the brokers that this member lives.
struct beat {};

} // namespace cafmq::receiving

CAFMQ_LOCAL_MESSAGE(cafmq::receiving::look_again)
CAFMQ_LOCAL_MESSAGE(cafmq::receiving::beat)

namespace cafmq {

namespace receiving {

namespace {

using inbox = extended_handle<simple_consumer_handle, void(look_again), void(beat)>;
using time_point = receive_course::time_point;

/// While a call waits, deadlines and new brokers are looked at so often.
constexpr std::chrono::milliseconds look_interval{50};
/// Over the remoting protocol, a retry topic has a route before it exists. A broker that lacks it
/// is asked again after this time.
constexpr std::chrono::seconds missing_retry_topic_interval{1};

struct state {
  static inline const char* name = "simple_consumer";

  /// A call of the program for messages.
  struct call {
    receive_messages wanted;
    caf::typed_response_promise<received_batch> promise;
    receive_course course;
  };
  /// The last call that ended before its brokers responded. The next one continues it.
  struct expired_call {
    std::uint64_t number = 0;
    receive_messages wanted;
    std::vector<receive_course::source> open;
  };
  /// What the program says of messages, until the broker can be reached.
  struct settling {
    settle_received what;
    caf::typed_response_promise<popped_settled> promise;
    time_point until;
  };

  simple_consumer_parts parts;
  std::map<topic_name, subscription_expression> expressions;
  std::map<topic_name, topic_view> views;
  std::map<broker_name, broker_handle> links;
  initial_connections connections;
  std::map<broker_name, std::string> refusals; ///< of those that do not take it as a member
  std::map<broker_name, time_point> lacks_retry_topic_until;
  std::map<std::uint64_t, call> calls;
  std::uint64_t last_call = 0;
  expired_call expired;
  std::list<settling> settlings;
  std::size_t turn = 0;
  bool is_look_due = false;
  std::chrono::milliseconds heartbeat{}; ///< the shortest of its own interval and the brokers'
  time_point next_beat = time_point::max();
};

using pointer = inbox::stateful_pointer<state>;

void go_on(pointer self);

void look_soon(pointer self) {
  if (!std::exchange(self->state.is_look_due, true))
    self->delayed_send(self, look_interval, look_again{});
}

// -- the group ------------------------------------------------------------------------------------

bool is_linked_to(const state& state, const broker_name& broker, const broker_handle& link) {
  const auto known = state.links.find(broker);
  return known != state.links.end() && known->second == link;
}

void schedule_beat(pointer self) {
  auto& state = self->state;
  const auto due = self->clock().now() + state.heartbeat;
  if (due >= state.next_beat) return;
  state.next_beat = due;
  self->delayed_send(self, state.heartbeat, beat{});
}

void join(pointer self, const broker_name& broker, const broker_handle& link) {
  auto& parts = self->state.parts;
  join_consumer_group request;
  request.group.value = parts.config.consumer_group;
  request.client = parts.id;
  request.from = parts.config.from;
  request.orderly = parts.config.orderly;
  request.subscriptions = parts.subscriptions;
  request.sharing.strategy = popping_strategy;
  make_request(self, link, parts.request_limit, std::move(request))
    .then(
      [=](const group_joined& answer) {
        auto& state = self->state;
        state.refusals.erase(broker);
        // A broker forgets a silent member, and then passes the messages that only it selects.
        if (answer.heartbeat.count() > 0)
          state.heartbeat = std::min(state.heartbeat, answer.heartbeat);
        schedule_beat(self);
      },
      [=](const caf::error& why) {
        if (is_linked_to(self->state, broker, link)) self->state.refusals[broker] = sentence(why);
        log::debug("join-failed", sentence(why));
      });
}

void show(pointer self, const topic_view& view) {
  auto& state = self->state;
  state.views[view.topic] = view;
  if (is_absent(view) && !is_retry_topic(view.topic)
      && state.views.try_emplace(topic_of_all_brokers()).second)
    self->send(state.parts.client, watch_topic{topic_of_all_brokers(), false});
  state.connections.show(view, self->clock().now() + state.parts.request_limit);
  std::map<broker_name, broker_handle> links;
  for (const auto& [topic, one] : state.views)
    links.insert(one.readers.begin(), one.readers.end());
  for (const auto& [broker, link] : links) {
    if (is_linked_to(state, broker, link)) continue;
    state.refusals.erase(broker);
    for (auto& [number, call] : state.calls)
      call.course.reconnected(broker);
    join(self, broker, link);
  }
  // A former master may not respond for a long time.
  for (auto& [number, call] : state.calls)
    for (const auto& one : std::vector{call.course.open()})
      if (const auto now = links.find(one.broker);
          now == links.end() || !is_linked_to(state, one.broker, now->second))
        call.course.failed(one, {}, self->clock().now());
  if (state.links != links) state.expired.open.clear();
  state.links = std::move(links);
  go_on(self);
}

// -- messages -------------------------------------------------------------------------------------

/// False for the retry topic, unless the program has named it.
bool is_subscribed(const state& state, const topic_name& topic) {
  return std::ranges::count(state.parts.subscriptions, topic, &subscription::topic) > 0;
}

/// In turn, so that no broker is always the last.
std::vector<receive_course::source> sources(const state& state, time_point now) {
  std::vector<receive_course::source> all;
  for (const auto& [topic, view] : state.views)
    for (const auto& [broker, link] : view.readers) {
      const auto has_queues =
        std::ranges::any_of(view.read_queues, [&name = broker](const message_queue& queue) {
          return queue.broker == name;
        });
      const auto lacks = state.lacks_retry_topic_until.find(broker);
      const bool is_missing = lacks != state.lacks_retry_topic_until.end() && now < lacks->second
                              && !is_subscribed(state, topic);
      if (has_queues && !is_missing && state.expressions.contains(topic)
          && !state.connections.awaits_master_of(broker, now))
        all.push_back({broker, topic});
    }
  if (!all.empty())
    std::rotate(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(state.turn % all.size()),
                all.end());
  return all;
}

std::vector<pop_receipt> receipts_of(const popped_messages& content,
                                     const std::function<bool(const record_view&)>& wanted) {
  std::vector<pop_receipt> receipts;
  std::size_t at = 0;
  for_each_record(content.records.span(), [&](const record_view& record) {
    const auto delivery = content.deliveries.at(at++);
    if (wanted(record))
      receipts.push_back({content.queue, content.history, content.since, record.offset, delivery});
  });
  return receipts;
}

void settle_alone(pointer self, const broker_name& broker, std::vector<pop_receipt> receipts,
                  pop_outcome outcome) {
  const auto link = self->state.links.find(broker);
  if (receipts.empty() || link == self->state.links.end()) return;
  settle_popped letter{{self->state.parts.config.consumer_group}, std::move(receipts), outcome, {}};
  make_request(self, link->second, self->state.parts.request_limit, std::move(letter))
    .then([](const popped_settled&) {}, [](const caf::error&) {}); // they come again later
}

/// Brokers compare only hashes of tags: messages with others are settled here.
void pass(pointer self, state::call& to, const broker_name& broker,
          const popped_messages& content) {
  const auto& expression = self->state.expressions.at(content.queue.topic);
  settle_alone(self, broker,
               receipts_of(content,
                           [&](const record_view& record) {
                             return !expression.accepts(
                               find_property(record.properties, property::tags));
                           }),
               pop_outcome::done);
  received_batch batch{broker, content, expression.tags()};
  batch.content.records.charge = nullptr; // the broker may be in this process
  to.promise.deliver(std::move(batch));
}

pop_messages request_for(const state& state, const receive_messages& wanted) {
  pop_messages request;
  request.group.value = state.parts.config.consumer_group;
  request.client = state.parts.id;
  request.count_max = wanted.count_max;
  request.invisible = wanted.invisible;
  request.prefetches = wanted.prefetches;
  request.from = state.parts.config.from;
  if (state.parts.config.orderly) request.order = pop_order::one_by_one;
  return request;
}

void ask(pointer self, std::uint64_t number, const receive_course::question& question) {
  auto& state = self->state;
  auto request = request_for(state, state.calls.at(number).wanted);
  request.topic = question.to.topic;
  request.suspend = question.suspend;
  if (is_retry_topic(request.topic)) request.from = consume_from::first_offset;
  request.filter = state.expressions.at(question.to.topic).filter();
  const auto link = state.links.at(question.to.broker);
  const auto is_given_up = [=] { return !is_linked_to(self->state, question.to.broker, link); };
  const auto note_response = [=] {
    if (auto& expired = self->state.expired; expired.number == number && !is_given_up())
      std::erase(expired.open, question.to);
  };
  const auto note_empty = [=](receive_course& course) {
    if (is_subscribed(self->state, question.to.topic))
      course.came_empty(question.to);
    else
      course.withdraw(question.to);
  };
  make_request(self, link, question.suspend + state.parts.request_limit, std::move(request))
    .then(
      [=](const popped_messages& content) {
        note_response();
        auto& calls = self->state.calls;
        const auto call = calls.find(number);
        if (content.count > 0 && call == calls.end()) // another broker was faster
          return settle_alone(self, question.to.broker,
                              receipts_of(content, [](const auto&) { return true; }),
                              pop_outcome::untried);
        if (call == calls.end()) return;
        if (content.count > 0) {
          pass(self, call->second, question.to.broker, content);
          calls.erase(call);
          return;
        }
        if (!is_given_up()) note_empty(call->second.course);
        go_on(self);
      },
      [=](const caf::error& why) {
        note_response();
        const auto call = self->state.calls.find(number);
        if (call == self->state.calls.end() || is_given_up()) return;
        const auto now = self->clock().now();
        if (code_of(why) == errc::topic_not_exist
            && !is_subscribed(self->state, question.to.topic)) {
          self->state.lacks_retry_topic_until[question.to.broker] =
            now + missing_retry_topic_interval;
          note_empty(call->second.course);
        } else {
          call->second.course.failed(question.to, why, now);
        }
        go_on(self);
      });
}

/// Why there is nothing, when something is wrong.
std::string problem_of(const state& state, time_point now) {
  for (const auto& [topic, view] : state.views)
    if (!view.problem_sentence.empty() && !is_retry_topic(topic) && is_subscribed(state, topic))
      return view.problem_sentence;
  for (const auto& [broker, why] : state.refusals)
    if (!state.connections.awaits_master_of(broker, now)) return why;
  return {};
}

void end(pointer self, state::call& call) {
  auto why = call.course.problem();
  const bool has_broker = std::ranges::any_of(self->state.views, [=](const auto& one) {
    return is_subscribed(self->state, one.first) && !one.second.readers.empty();
  });
  if (auto problem = problem_of(self->state, self->clock().now());
      !why && !has_broker && !problem.empty())
    why = make_error(errc::broker_not_exist, std::move(problem));
  if (why)
    call.promise.deliver(std::move(why));
  else
    call.promise.deliver(received_batch{});
}

void settle(pointer self, state::settling& one) {
  auto& state = self->state;
  auto promise = one.promise;
  make_request(self, state.links.at(one.what.broker), state.parts.request_limit, one.what.what)
    .then([=](const popped_settled& answer) mutable { promise.deliver(answer); },
          [=](caf::error& why) mutable {
            // A master whose lease has just lapsed still delivers, but settles nothing. One that
            // hands over may have settled it, and then the repeat only counts as late.
            const auto code = code_of(why);
            if ((code != errc::is_slave && code != errc::service_not_available
                 && code != errc::outcome_unknown)
                || self->clock().now() >= one.until)
              return static_cast<void>(promise.deliver(std::move(why)));
            self->state.settlings.push_back(one);
            look_soon(self);
          });
}

void go_on(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, call] : state.calls)
    numbers.push_back(number);
  const auto all = sources(state, now);
  for (const auto number : numbers) {
    auto& call = state.calls.at(number);
    for (const auto& question : call.course.next(all, now))
      ask(self, number, question);
    if (!call.course.is_over(now)) continue;
    end(self, call);
    state.expired = {number, call.wanted, call.course.open()};
    state.calls.erase(number);
  }
  for (auto i = state.settlings.begin(); i != state.settlings.end();) {
    const auto is_linked = state.links.contains(i->what.broker);
    if (!is_linked && now < i->until) {
      ++i;
      continue;
    }
    if (is_linked)
      settle(self, *i);
    else
      i->promise.deliver(make_error(errc::broker_not_exist,
                                    "broker " + i->what.broker.value
                                      + " cannot be reached; its messages will be redelivered"));
    i = state.settlings.erase(i);
  }
  if (!state.calls.empty() || !state.settlings.empty()) look_soon(self);
}

caf::result<received_batch> receive(pointer self, const receive_messages& wanted) {
  auto& state = self->state;
  if (auto refused = check_pop(request_for(state, wanted))) return refused;
  const auto until = self->clock().now() + std::max(wanted.wait, std::chrono::milliseconds{0});
  auto promise = self->make_response_promise<received_batch>();
  receive_course course{until};
  auto former = std::exchange(state.expired, {});
  const bool continues = !former.open.empty() && former.wanted.count_max <= wanted.count_max
                         && former.wanted.invisible == wanted.invisible;
  if (continues) course.adopt(std::move(former.open), self->clock().now());
  state.calls.emplace(continues ? former.number : ++state.last_call,
                      state::call{wanted, promise, std::move(course)});
  ++state.turn;
  go_on(self);
  return promise;
}

caf::result<popped_settled> take_settling(pointer self, settle_received request) {
  auto& state = self->state;
  request.what.group.value = state.parts.config.consumer_group;
  auto promise = self->make_response_promise<popped_settled>();
  state.settlings.push_back(
    {std::move(request), promise, self->clock().now() + state.parts.request_limit});
  go_on(self);
  return promise;
}

consumer_closed close(pointer self) {
  auto& state = self->state;
  for (const auto& [broker, link] : state.links)
    make_request(self, link, state.parts.request_limit,
                 leave_consumer_group{{state.parts.config.consumer_group}, state.parts.id})
      .then([](const group_left&) {}, [](const caf::error&) {});
  for (auto& [number, call] : std::exchange(state.calls, {}))
    call.promise.deliver(make_error(errc::client_closed, "the consumer was closed"));
  state.parts.client = nullptr;
  self->quit();
  return {};
}

inbox::behavior_type simple_consumer_actor(pointer self, simple_consumer_parts parts,
                                           std::map<topic_name, subscription_expression> all) {
  make_safe(self);
  auto& state = self->state;
  state.parts = std::move(parts);
  state.expressions = std::move(all);
  // Resent dead letters arrive there, and so do retries from when the group used push consumers.
  state.expressions.try_emplace(retry_topic_of({state.parts.config.consumer_group}));
  for (const auto& [topic, expression] : state.expressions)
    self->send(state.parts.client, watch_topic{topic, false});
  state.heartbeat = state.parts.heartbeat_interval;
  schedule_beat(self);
  return {
    [=](const topic_view& view) { show(self, view); },
    [](const queue_assignment&) {},
    [](const member_replaced&) {},
    [](const commit_wanted&) {}, // the group itself knows how far it is
    [=](const receive_messages& wanted) { return receive(self, wanted); },
    [=](const settle_received& request) { return take_settling(self, request); },
    [=](const close_consumer&) { return close(self); },
    [=](const get_consumer_status&) {
      return consumer_status{{}, problem_of(self->state, self->clock().now())};
    },
    [=](look_again) {
      self->state.is_look_due = false;
      go_on(self);
    },
    [=](beat) {
      if (self->clock().now() < self->state.next_beat) return; // from a longer interval
      self->state.next_beat = time_point::max();
      for (const auto& [broker, link] : self->state.links)
        join(self, broker, link);
      schedule_beat(self);
    },
  };
}

} // namespace

} // namespace receiving

caf::expected<simple_consumer_handle> spawn_simple_consumer(caf::actor_system& system,
                                                            simple_consumer_parts parts) {
  std::map<topic_name, subscription_expression> all;
  for (const auto& one : parts.subscriptions) {
    auto parsed = subscription_expression::parse(one.expression, one.type);
    if (!parsed) return parsed.error();
    all.insert_or_assign(one.topic, std::move(*parsed));
  }
  return system.spawn(receiving::simple_consumer_actor, std::move(parts), std::move(all));
}

} // namespace cafmq
