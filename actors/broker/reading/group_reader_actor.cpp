#include "actors/broker/reading/group_reader_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <utility>

#include "actors/broker/context/granted_read_actor.hpp"
#include "actors/broker/reading/rate_limiter.hpp"
#include "actors/broker/shared/published_lanes.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"

namespace cafmq::group_reading {

// Reminders to itself.
struct admission_due {};
struct demand_due {};
struct pause_over {
  rate_limiter::ticket id = 0;
};

} // namespace cafmq::group_reading

CAFMQ_LOCAL_MESSAGE(cafmq::group_reading::admission_due)
CAFMQ_LOCAL_MESSAGE(cafmq::group_reading::demand_due)
CAFMQ_LOCAL_MESSAGE(cafmq::group_reading::pause_over)

namespace cafmq::group_reading {

namespace {

using std::chrono::milliseconds;
using ticket = rate_limiter::ticket;
using time_point = rate_limiter::time_point;

/// A request that is held back gets an empty response after this time, and is then repeated.
constexpr milliseconds blocked_pause{250};
/// Before a request waits for messages again, if another one has got those that woke it.
constexpr milliseconds probe_pause{50};
/// Brokers exchange their demands this often. A request without long polling waits no longer.
constexpr milliseconds demand_interval{500};
constexpr std::chrono::seconds idle_limit{30};
constexpr std::size_t limited_requests_max = 10'000;

/// What an attempt has found.
struct attempt_result {
  std::int32_t count = 0;
  bool may_wait = false; ///< nothing is there, and the consumer need not know
  bool is_blocked = false;
};

/// A pull or pop. It keeps the response of its last attempt until `respond`.
struct open_request {
  using on_result = std::function<void(const caf::expected<attempt_result>&)>;
  /// A probe takes no messages, and counts 1 if there are some.
  struct terms {
    std::int32_t count_max = 0;
    milliseconds suspend{0};
    bool is_probe = false;
  };

  grant_pointer grant;
  rate_limiter::request wanted;
  time_point until; ///< the end of its long poll
  std::function<void(const terms&, const on_result&)> attempt{};
  std::function<void(const caf::error&)> respond{};
  std::function<void()> after_pause{};
  bool has_probed = false;
};

struct reader_state {
  static inline const char* name = "group_reader";

  group_name group;
  local_broker_handle broker;
  std::map<ticket, open_request> requests;
  ticket last_ticket = 0;
  std::shared_ptr<published_lanes> lanes;

  rate_limiter limiter;
  std::int32_t limit = 0;
  std::vector<std::int64_t> demands;  ///< of the other brokers
  std::optional<time_point> reminder; ///< the earliest `admission_due`
  time_point last_request;
  bool exchanges_demands = false;
  // Since the last exchange:
  std::int64_t delivered = 0;
  bool was_limited = false;
};

using inbox =
  extended_handle<group_reader_handle, void(admission_due), void(demand_due), void(pause_over)>;
using pointer = inbox::stateful_pointer<reader_state>;

milliseconds rest_of(pointer self, const open_request& one) {
  return std::max(std::chrono::ceil<milliseconds>(one.until - self->clock().now()), {});
}

void respond(pointer self, ticket id, const caf::error& why = {}) {
  self->state.requests.extract(id).mapped().respond(why);
}

void pause(pointer self, ticket id, milliseconds time, std::function<void()> then) {
  auto& one = self->state.requests.at(id);
  time = std::min(time, rest_of(self, one));
  if (time.count() == 0) return then();
  one.after_pause = std::move(then);
  self->delayed_send(self, time, pause_over{id});
}

void finish(pointer self, ticket id, const caf::expected<attempt_result>& result) {
  if (!result) return respond(self, id, result.error());
  if (self->state.requests.at(id).grant->policy.is_counted)
    self->state.lanes->update(
      self->state.group, [&](auto& one) { one.delivered.add(result->count, self->clock().now()); });
  pause(self, id, result->is_blocked ? blocked_pause : milliseconds{0}, [=] { respond(self, id); });
}

/// A copy runs, because the request may end before the call returns.
void start_attempt(pointer self, ticket id, const open_request::terms& terms,
                   const open_request::on_result& done) {
  const auto attempt = self->state.requests.at(id).attempt;
  attempt(terms, done);
}

// -- the rate limit -------------------------------------------------------------------------------
// A request holds tokens only while it reads. It waits for messages without any, and lines up again
// when some have come. So requests that wake together cannot exceed the limit.

void admit_waiting(pointer self);

void line_up(pointer self, ticket id) {
  self->state.limiter.add(id, self->state.requests.at(id).wanted, self->clock().now());
  admit_waiting(self);
}

void probe(pointer self, ticket id) {
  self->state.limiter.count_long_polls(1, self->clock().now());
  start_attempt(self, id, {1, rest_of(self, self->state.requests.at(id)), true},
                [=](const caf::expected<attempt_result>& result) {
                  self->state.limiter.count_long_polls(-1, self->clock().now());
                  result && result->count > 0 ? line_up(self, id) : finish(self, id, result);
                });
}

void read_admitted(pointer self, ticket id, std::int32_t count) {
  start_attempt(self, id, {count}, [=](const caf::expected<attempt_result>& result) {
    auto& state = self->state;
    auto& one = state.requests.at(id);
    const auto delivered = result ? result->count : 0;
    state.limiter.settle(count, delivered, self->clock().now());
    state.delivered += delivered;
    state.was_limited |= delivered == count && count < one.wanted.count_max;
    if (result && result->may_wait && rest_of(self, one).count() > 0)
      pause(self, id, std::exchange(one.has_probed, true) ? probe_pause : milliseconds{0},
            [=] { probe(self, id); });
    else
      finish(self, id, result);
    if (state.limiter.size() > 0) self->send(self, admission_due{});
  });
}

void admit_waiting(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  while (const auto admitted = state.limiter.next(now))
    admitted->count == 0 ? respond(self, admitted->id)
                         : read_admitted(self, admitted->id, admitted->count);
  if (state.reminder && *state.reminder <= now) state.reminder.reset();
  const auto next = state.limiter.next_event(now);
  if (!next || (state.reminder && *state.reminder <= *next)) return;
  state.reminder = next;
  self->delayed_send(self, *next - now, admission_due{});
}

void share_limit(pointer self) {
  auto& state = self->state;
  state.limiter.set_rate(rate_share(state.limit, state.demands), self->clock().now());
}

void exchange(pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const bool is_limited = std::exchange(state.was_limited, false) || state.limiter.size() > 0;
  const auto rate = std::exchange(state.delivered, 0) * (std::chrono::seconds{1} / demand_interval);
  const auto demand = is_limited ? state.limit : rate;
  const bool is_last = demand == 0 && now - state.last_request > idle_limit;
  state.exchanges_demands = !is_last;
  state.limiter.forget_old(now);
  const auto go_on = [=](const other_demands& others) {
    self->state.demands = others.per_second;
    share_limit(self);
    admit_waiting(self);
    if (!is_last) self->delayed_send(self, demand_interval, demand_due{});
  };
  make_request(self, state.broker, caf::infinite, exchange_demands{state.group, demand})
    .then(go_on, [=](const caf::error&) { go_on({}); });
}

void begin(pointer self, open_request one) {
  auto& state = self->state;
  const auto& policy = one.grant->policy;
  const auto limit = policy.is_held || planted(bug::ignore_rate_limit)
                       ? 0
                       : std::max<std::int64_t>(policy.rate_limit, 0);
  if (limit > 0 && state.limiter.size() >= limited_requests_max)
    return one.respond(
      make_error(errc::system_busy,
                 "too many requests wait for the rate limit of group " + state.group.value));
  const auto id = ++state.last_ticket;
  const open_request::terms whole{one.wanted.count_max, rest_of(self, one)};
  state.requests.emplace(id, std::move(one));
  if (limit == 0)
    return start_attempt(self, id, whole, [=](const caf::expected<attempt_result>& result) {
      finish(self, id, result);
    });
  state.last_request = self->clock().now();
  if (std::exchange(state.limit, limit) != limit) share_limit(self);
  line_up(self, id);
  if (!state.exchanges_demands) exchange(self);
}

// -- the kinds of request -------------------------------------------------------------------------

template <class Request>
open_request open(pointer self, const granted<Request>& what, std::string source,
                  milliseconds suspend) {
  const auto now = self->clock().now();
  const auto patience = std::min(suspend, what.grant->policy.suspend_max);
  return {what.grant,
          {what.request.topic, std::move(source), std::max(what.request.count_max, 1),
           now + std::max(patience, demand_interval)},
          now + suspend};
}

template <class Reply>
caf::result<Reply> begin(pointer self, open_request one, const std::shared_ptr<Reply>& reply) {
  auto promise = self->make_response_promise<Reply>();
  one.respond = [=](const caf::error& why) mutable {
    why ? promise.deliver(why) : promise.deliver(std::move(*reply));
  };
  begin(self, std::move(one));
  return promise;
}

caf::result<pulled_messages> take_pull(pointer self, granted<local_pull>& what) {
  apply_policy(what.grant->policy, what.request);
  auto one = open(self, what, std::to_string(what.request.queue.value), what.request.suspend);
  const auto reply = std::make_shared<pulled_messages>(nothing_yet(what.request));
  one.attempt = [=, own = std::make_shared<const granted<local_pull>>(std::move(what))](
                  const open_request::terms& terms, const open_request::on_result& done) {
    if (!own->grant->lease.is_valid()) return done(attempt_result{});
    auto pull = own->request;
    pull.count_max = terms.count_max;
    pull.suspend = terms.suspend;
    if (terms.is_probe) pull.purpose = pull_purpose::probe;
    const auto keep = [=](pulled_messages& found, read_end how) {
      const attempt_result result{
        found.count, how == read_end::complete && found.status == pull_status::no_new_message,
        how == read_end::blocked};
      if (!terms.is_probe || found.count == 0) *reply = std::move(found);
      done(result);
    };
    read_with_grant(self, self->state.broker, own->grant, std::move(pull), keep, done);
  };
  return begin(self, std::move(one), reply);
}

attempt_result result_of(const popped_messages& found) { return {found.count, found.count == 0}; }

attempt_result result_of(const popped_lite& found) {
  const auto count = found.messages.count;
  return {count, count == 0 && found.displaced.empty() && !found.needs_sync};
}

template <class Reply, class Request>
caf::result<Reply> take_pop(pointer self, const granted<Request>& what) {
  auto one =
    open(self, what, what.request.client.value, std::max(what.request.suspend, milliseconds{0}));
  const auto reply = std::make_shared<Reply>();
  one.attempt = [=, own = std::make_shared<const granted<Request>>(what)](
                  const open_request::terms& terms, const open_request::on_result& done) {
    if (const bool is_valid = own->grant->lease.is_valid(); !is_valid || own->grant->policy.is_held)
      return done(attempt_result{.is_blocked = is_valid});
    auto pop = own->request;
    pop.count_max = std::min(pop.count_max, terms.count_max);
    pop.suspend = terms.suspend;
    if (terms.is_probe) pop.purpose = pop_purpose::look;
    const auto keep = [=](Reply& found) {
      const auto result = result_of(found);
      if (!terms.is_probe || result.count == 0) *reply = std::move(found);
      done(result);
    };
    make_request(self, own->group, caf::infinite, std::move(pop)).then(keep, done);
  };
  return begin(self, std::move(one), reply);
}

void stop(pointer self, caf::error why) {
  const auto refusal = make_error(errc::service_not_available, "group " + self->state.group.value
                                                                 + " has stopped on this broker");
  for (auto& [id, one] : std::exchange(self->state.requests, {}))
    one.respond(refusal);
  self->state.broker = nullptr;
  self->quit(std::move(why));
}

inbox::behavior_type group_reader_actor(pointer self, const group_name& group,
                                        const local_broker_handle& broker) {
  make_safe(self);
  self->set_exit_handler([=](caf::exit_msg& message) { stop(self, std::move(message.reason)); });
  self->state.group = group;
  self->state.broker = broker;
  return {
    [=](granted<local_pull>& what) { return take_pull(self, what); },
    [=](const granted<local_pop>& what) { return take_pop<popped_messages>(self, what); },
    [=](const granted<local_lite_pop>& what) { return take_pop<popped_lite>(self, what); },
    [=](read_policy_changed) {
      for (const auto id : self->state.limiter.take_all())
        respond(self, id);
    },
    [=](const count_deliveries& in) { self->state.lanes = in.lanes; },
    [=](admission_due) { admit_waiting(self); },
    [=](demand_due) { exchange(self); },
    [=](pause_over due) { std::exchange(self->state.requests.at(due.id).after_pause, {})(); },
  };
}

} // namespace

} // namespace cafmq::group_reading

namespace cafmq {

group_reader_handle spawn_group_reader(caf::actor_system& system, caf::execution_unit* home,
                                       const group_name& group, const local_broker_handle& broker) {
  return spawn_in(home, system, group_reading::group_reader_actor, group, broker);
}

} // namespace cafmq
