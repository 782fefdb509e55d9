#include "actors/broker/dispatch/rate_limits_actor.hpp"

#include <deque>

#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/broker/dispatch/rate_limiter.hpp"
#include "actors/rules/group_rules.hpp"

namespace cafmq::front_door {

struct limited_group {
  struct waiting_request {
    rate_limiter::time_point until;
    std::function<void(bool is_admitted)> resume;
  };

  group_name name;
  rate_limiter limiter;
  std::deque<waiting_request> waiting;
  bool has_reminder = false;
  rate_limiter::time_point last_request;
  std::int64_t demand = 0;
  // Since the last exchange with the other brokers:
  std::int64_t delivered = 0;
  bool was_in_debt = false;
};

struct rate_limit_state {
  std::map<group_name, std::shared_ptr<limited_group>> groups;
  std::map<caf::message_id, caf::actor_id> senders; ///< of the admitted requests
};

namespace {

using limited_pointer = std::shared_ptr<limited_group>;

/// Brokers exchange their demands this often. A request without long polling waits no longer.
constexpr std::chrono::milliseconds demand_interval{500};
constexpr std::chrono::milliseconds longest_admission_rest{100};
constexpr std::chrono::seconds limiter_idle_limit{30};
constexpr std::size_t limited_requests_max = 10'000;

std::int32_t rate_limit_at(const state& broker, const group_name& group) {
  const auto* settings = settings_of(broker, group);
  return settings == nullptr ? 0 : rate_limit_of(*settings);
}

void admit_waiting(pointer self, const limited_pointer& group) {
  const auto now = self->clock().now();
  auto& waiting = group->waiting;
  const bool is_limited = rate_limit_at(self->state, group->name) > 0;
  for (; !waiting.empty() && (!is_limited || group->limiter.delay(now).count() == 0);
       waiting.pop_front())
    waiting.front().resume(true);
  if (waiting.empty() || std::exchange(group->has_reminder, true)) return;
  call_later(self, std::min(group->limiter.delay(now), longest_admission_rest), [=] {
    group->has_reminder = false;
    admit_waiting(self, group);
    std::erase_if(group->waiting, [later = self->clock().now()](const auto& one) {
      if (one.until <= later) one.resume(false);
      return one.until <= later;
    });
  });
}

void exchange_demands(pointer self, const limited_pointer& group) {
  const auto limit = rate_limit_at(self->state, group->name);
  const bool is_limited = std::exchange(group->was_in_debt, false) || !group->waiting.empty();
  if (limit == 0
      || (!is_limited && self->clock().now() - group->last_request > limiter_idle_limit)) {
    self->state.rate_limits->groups.erase(group->name);
    return;
  }
  const auto rate =
    std::exchange(group->delivered, 0) * (std::chrono::seconds{1} / demand_interval);
  group->demand = is_limited ? limit : rate;
  ask_for_demands(self, group->name, [=](const std::vector<std::int64_t>& demands) {
    group->limiter.set_rate(rate_share(limit, demands), self->clock().now());
    call_later(self, demand_interval, [=] { exchange_demands(self, group); });
  });
}

limited_pointer limiter_of(pointer self, const group_name& name, std::int32_t limit) {
  auto& group = self->state.rate_limits->groups[name];
  if (group) return group;
  group = std::make_shared<limited_group>();
  group->name = name;
  group->demand = limit;
  const std::vector<std::int64_t> others(self->state.ordering->brokers.size(), limit);
  group->limiter.set_rate(rate_share(limit, others), self->clock().now());
  call_later(self, longest_admission_rest, [=] { exchange_demands(self, group); });
  return group;
}

std::int32_t delivered_in(const popped_lite& reply) { return reply.messages.count; }
std::int32_t delivered_in(const auto& reply) { return reply.count; }

template <class Reply, class Request>
caf::result<Reply> with_rate_limit(pointer self, Request& request,
                                   caf::result<Reply> (*take)(pointer, Request&),
                                   const Reply& empty) {
  const auto limit = request.is_admitted ? 0 : rate_limit_at(self->state, request.group);
  if (limit == 0) return take(self, request);
  const auto group = limiter_of(self, request.group, limit);
  if (group->waiting.size() >= limited_requests_max)
    return too_many(self->state, "requests waiting for group " + request.group.value);
  const auto arrival = group->last_request = self->clock().now();
  const auto sender = original_sender(self);
  auto promise = self->make_response_promise<Reply>();
  const auto resume = [=](bool is_admitted) mutable {
    if (!is_admitted) {
      promise.deliver(empty);
      return;
    }
    const auto now = self->clock().now();
    request.is_admitted = true;
    request.suspend -=
      std::min(request.suspend, std::chrono::floor<std::chrono::milliseconds>(now - arrival));
    request.count_max = std::min(request.count_max, group->limiter.batch());
    const auto reserved = std::max(request.count_max, 0);
    group->limiter.reserve(reserved, now);
    auto response = self->request(caf::actor_cast<typed_handle<Reply(Request)>>(self),
                                  caf::infinite, std::move(request));
    const auto id = response.id().request_id();
    self->state.rate_limits->senders.emplace(id, sender);
    response.then(
      [=](Reply& reply) mutable {
        self->state.rate_limits->senders.erase(id);
        group->limiter.charge(reserved, delivered_in(reply), self->clock().now());
        group->delivered += delivered_in(reply);
        group->was_in_debt |= group->limiter.is_in_debt();
        promise.deliver(std::move(reply));
        admit_waiting(self, group);
      },
      [=](caf::error& why) mutable {
        self->state.rate_limits->senders.erase(id);
        promise.deliver(std::move(why));
      });
  };
  const auto patience =
    std::max(std::min(request.suspend, self->state.config.long_polling_max), demand_interval);
  group->waiting.push_back({arrival + patience, resume});
  admit_waiting(self, group);
  return promise;
}

} // namespace

std::shared_ptr<rate_limit_state> make_rate_limit_state() {
  return std::make_shared<rate_limit_state>();
}

caf::result<pulled_messages> limit_pull(pointer self, pull_messages& request) {
  if (request.purpose != pull_purpose::consume) return take_pull(self, request);
  return with_rate_limit(self, request, take_pull, nothing_yet(request));
}

caf::result<popped_messages> limit_pop(pointer self, pop_messages& request) {
  if (request.purpose != pop_purpose::take) return take_pop(self, request);
  return with_rate_limit(self, request, take_pop, {});
}

caf::result<popped_lite> limit_lite_pop(pointer self, pop_lite& request) {
  return with_rate_limit(self, request, take_lite_pop, {});
}

caf::actor_id original_sender(pointer self) {
  const auto& sender = self->current_sender();
  if (sender.get() != self->ctrl()) return sender ? sender->id() : 0;
  const auto& senders = self->state.rate_limits->senders;
  const auto found = senders.find(self->current_message_id().request_id());
  return found == senders.end() ? self->id() : found->second;
}

group_demand demand_of(const state& broker, const group_name& group) {
  const auto found = broker.rate_limits->groups.find(group);
  return {found == broker.rate_limits->groups.end() ? 0 : found->second->demand};
}

} // namespace cafmq::front_door
