#include <algorithm>

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

/// A pull at a closed barrier is answered after this time, and its consumer then asks again.
constexpr std::chrono::milliseconds barrier_poll_interval{250};

using group_queues = std::map<queue_id, group_queue>;

void with_group_queues(pointer self, const topic_name& topic, const describe_group& request,
                       const std::function<void(const group_queues&)>& then,
                       const confirmation& fail) {
  if (settings_of(self->state, request.group) == nullptr) return then({});
  make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite, request)
    .then(
      [=](const group_description& group) {
        group_queues queues;
        for (const auto& one : group.queues)
          if (one.queue.topic == topic) queues.emplace(one.queue.id, one);
        then(queues);
      },
      fail);
}

bool has_backlog_before(const state& broker, const topic_name& topic, const layout_barrier& barrier,
                        const topic_stats& stats, const group_queues& progress) {
  const auto* config = open_topic(broker, topic);
  return config != nullptr && std::ranges::any_of(stats.queues, [&](const auto& one) {
           const auto known = progress.find(one.queue);
           const auto first =
             known == progress.end() ? one.bounds.min : known->second.first_waiting();
           return one.queue.value < config->read_queues
                  && first < std::min(barrier.offset_in(one.queue),
                                      broker.parts.stored_end({topic, one.queue}));
         });
}

/// A drained broker counts while it runs, because a new group still finds messages there.
bool is_gone(const state& broker, const ordered_topic& topic,
             const layout_reports::value_type& failed) {
  const auto share = topic.record.layout.find(failed.first);
  const auto code = code_of(failed.second.error());
  return share != topic.record.layout.end() && share->second.is_retired
         && !broker.ordering->brokers.empty()
         && (code == errc::broker_not_exist || code == errc::topic_not_exist);
}

/// `was_passed`: the group has consumed later messages, so it does not wait for an absent broker.
void ask_holders(pointer self, const ordered_pointer& topic, const layout_barrier& barrier,
                 const group_name& group, bool was_passed, const std::function<void(bool)>& then) {
  const std::pair key{group, barrier.version};
  topic->checks[key].push_back(then);
  if (topic->checks[key].size() > 1) return;
  std::set<broker_name> holders;
  for (const auto& [broker, share] : topic->record.layout)
    if (barrier.holders.contains(broker.value)) holders.insert(broker);
  ask_for_layouts(self, holders, {topic->name, barrier.version, group},
                  [=](const layout_reports& reports) {
                    if (std::ranges::any_of(reports, [](const auto& one) { return !one.second; })) {
                      look_up_peers(self, topic->name, [](const auto&) {});
                      want_round(self, topic);
                    }
                    const bool is_open = std::ranges::all_of(reports, [=](const auto& one) {
                      return one.second ? !one.second->has_backlog
                                        : was_passed || is_gone(self->state, *topic, one);
                    });
                    const auto waiting = topic->checks.extract(key);
                    for (const auto& one : waiting.mapped())
                      one(is_open);
                  });
}

/// Only consumers that pop or lock their queues keep any order.
void check_barrier(pointer self, const ordered_pointer& topic, const layout_barrier& barrier,
                   const pull_messages& pull, const std::function<void(bool)>& then) {
  const auto decide = [=](const group_queues& queues) {
    const bool is_locked =
      std::ranges::any_of(queues, [](const auto& one) { return one.second.is_locked; });
    if (pull.purpose != pull_purpose::pop && !is_locked) return then(true);
    if (barrier.holders.empty()) return then(false); // they are not known yet
    const bool was_passed = std::ranges::any_of(queues, [&](const auto& one) {
      return one.second.committed > std::max(barrier.offset_in(one.first), one.second.min);
    });
    ask_holders(self, topic, barrier, pull.group, was_passed, then);
  };
  with_group_queues(self, pull.topic, {pull.group}, decide,
                    [=](const caf::error&) { then(false); });
}

} // namespace

caf::result<layout_report> report_layout(pointer self, const get_layout& request) {
  if (open_topic(self->state, request.topic) == nullptr) return make_error(errc::topic_not_exist);
  const auto topic = find_ordered(self->state, request.topic);
  if (!topic)
    return make_error(errc::not_supported, "topic " + request.topic.value + " is no FIFO topic");
  const auto record = topic->record;
  const bool is_for_group = !request.group.value.empty();
  if (!is_for_group && request.version > version_of(record.layout)) want_round(self, topic);
  auto promise = self->make_response_promise<layout_report>();
  const confirmation fail = [promise](const caf::error& why) mutable { promise.deliver(why); };
  // The other broker relies on the layout, and on the offsets with which a group has finished.
  const auto respond = [=](bool has_backlog) {
    const auto deliver = deliver_if_confirmed(promise, layout_report{record.layout, has_backlog});
    if ((is_for_group ? has_backlog : topic->is_confirmed)
        || duty_of(self->state) == broker_duty::acting)
      return deliver({});
    confirm_definitions(self, [=](const caf::error& why) {
      topic->is_confirmed |= !why && topic->record == record;
      deliver(why);
    });
  };
  const auto* found = barrier_before(record, request.version);
  if (found == nullptr) {
    respond(false);
    return promise;
  }
  const auto compare = [=, barrier = *found](const group_queues& queues) {
    make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                 get_topic_stats{request.topic})
      .then(
        [=](const topic_stats& stats) {
          respond(has_backlog_before(self->state, request.topic, barrier, stats, queues));
        },
        fail);
  };
  with_group_queues(self, request.topic, {request.group, true}, compare, fail);
  return promise;
}

bool may_meet_barrier(const state& broker, const pull_messages& pull) {
  return broker.ordering->topics.contains(pull.topic) && !pull.broadcasting
         && !is_tools_group(pull.group);
}

void deliver_in_order(pointer self, const pull_messages& pull, pulled_messages found,
                      caf::typed_response_promise<pulled_messages> promise, std::int64_t passed) {
  const auto topic =
    may_meet_barrier(self->state, pull) ? find_ordered(self->state, pull.topic) : nullptr;
  const auto* barrier =
    topic && !topic->is_suspended ? barrier_within(topic->record, pull, found, passed) : nullptr;
  if (barrier == nullptr) {
    promise.deliver(std::move(found));
    return;
  }
  const auto end = barrier->offset_in(pull.queue);
  check_barrier(self, topic, *barrier, pull, [=, version = barrier->version](bool is_open) mutable {
    if (is_open) return deliver_in_order(self, pull, found, promise, version);
    cut_pulled(found, end);
    found.suggested_member = 0; // a slave does not know the group's progress
    const auto delay = std::min(pull.suspend, barrier_poll_interval);
    call_later(self, end == pull.from ? delay : std::chrono::milliseconds{},
               [=]() mutable { promise.deliver(std::move(found)); });
  });
}

} // namespace cafmq::front_door
