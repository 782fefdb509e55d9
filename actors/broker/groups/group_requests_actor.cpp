// Checks the requests for consumer groups, and passes them on.
#include <algorithm>
#include <utility>

#include "actors/broker/groups/consumer_groups_actor.hpp"
#include "actors/broker/lanes/lane_coordinator_actor.hpp"
#include "actors/broker/protocol/light_messages.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/shared/request_checks.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/offset_removal.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "actors/support/behavior_actor.hpp"
#include "messages/local_join.hpp"

namespace cafmq {

namespace {

void inherit_from_peer(consumer_groups& groups, const broker_context& broker,
                       const group_catalog& catalog, const store_selections& request) {
  const bool may_exist =
    catalog.find(request.group) != nullptr
    || (broker.config().auto_create_subscription_group && !catalog.was_deleted(request.group));
  if (!may_exist) return;
  groups.with_group(request.group, [&broker, request](const auto& actor) {
    if (actor) broker.send(*actor, inherit_subscriptions{request.selections, true});
  });
}

/// A consumer of a paused group is refused, and joins only with a later heartbeat. Until then the
/// others must not pass what it selects.
void expect_refused(consumer_groups& groups, const broker_context& broker,
                    const join_consumer_group& refused) {
  if (refused.model == message_model::broadcasting || !has_a_say(refused.sharing)) return;
  inherit_subscriptions expected;
  for (const auto& one : refused.subscriptions)
    if (!is_retry_topic(one.topic)) expected.subscriptions.push_back(canonical(one));
  groups.with_group(refused.group, [&broker, expected](const auto& actor) {
    if (actor) broker.send(*actor, expected);
  });
}

/// Waits until the replicas have what `take_jumps` has stored.
void confirm_jumps(const broker_context& broker, group_catalog& catalog, const group_name& group,
                   const confirmation& then) {
  const auto* known = catalog.find(group);
  if (known == nullptr || known->observed.resets.empty()) return then({});
  if (broker.check_role(service::writing))
    return then(make_error(errc::outcome_unknown, "the master has changed while group "
                                                    + group.value
                                                    + " was being reset; repeat the reset"));
  const auto observed = known->observed; // written again, because the first write may have failed
  catalog.store_observed(group, observed, [&broker, then](const caf::error& why) {
    why ? then(why) : broker.confirm_definitions(then);
  });
}

} // namespace

consumer_groups::requests::behavior_type consumer_groups::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::groups, this, &consumer_groups::commit),
    broker_.while_serving(service::groups, this, &consumer_groups::settle),
    broker_.while_serving(service::groups, this, &consumer_groups::join),
    broker_.while_serving(service::groups, this, &consumer_groups::leave),
    broker_.while_serving(service::groups, this, &consumer_groups::fetch),
    broker_.while_serving(service::groups, this, &consumer_groups::lock),
    broker_.while_serving(service::groups, this, &consumer_groups::reclaim),
    broker_.while_serving(service::groups, this, &consumer_groups::find_actor),
    broker_.while_serving(service::writing, this, &consumer_groups::reset),
    broker_.while_serving(service::writing, this, &consumer_groups::remove_topic),
    broker_.while_serving(service::writing, this, &consumer_groups::remove),
    [this](const release_queues& notice) { release(notice); },
    [this](const unlock_queues& notice) { unlock(notice); },
    [this](const group_jumped& notification) { take_jumps(notification); },
    [this](const store_selections& request) {
      if (broker_.check_role(service::groups)) return metadata_saved{};
      if (request.is_from_peer)
        inherit_from_peer(*this, broker_, catalog_, request);
      else
        when_known(request.group, [=, this](const group_settings& known) {
          filters_.save_selections(request, known.observed);
        });
      return metadata_saved{};
    },
    [this](const filters_due& due) { filters_.save(due.group); },
    [this](const unlisted_topic_claimed& by) { used_.add_all(by.group); },
    [this](const merge_progress& theirs) { merge(theirs); },
    [this](delay_locks delay) { locks_from_ = broker_.now() + delay.time; },
    [this](const catch_up_clock& request) -> caf::result<due_work> {
      const auto promise = broker_.promise<due_work>();
      const countdown open{by_actor_.size(), deliver_if_confirmed(promise, due_work{})};
      for (const auto& [address, group] : by_actor_)
        if (const auto* actor = living(group))
          make_request(broker_.actor(), *actor, caf::infinite, request)
            .then([=](const due_work&) { open.finish(); }, open);
        else
          open.finish();
      return promise;
    });
}

caf::result<group_joined> consumer_groups::join(const join_consumer_group& request) {
  const auto* settings = catalog_.find(request.group);
  if (auto refused = check_join(broker_.config(), settings, request)) {
    // The consumer will get the messages of this time, so they must stay.
    if (settings != nullptr && !check_join_request(settings, request)) {
      const bool is_paused = !settings->consume_enable;
      note_subscriptions(request, false);
      if (is_paused) expect_refused(*this, broker_, request);
    }
    return refused;
  }
  if (auto refused =
        ports_.lanes().check_member(request.group, request.model == message_model::broadcasting))
    return refused;
  const local_join joining{request, settings == nullptr || settings->notifies_members};
  const auto sender = broker_.sender();
  auto result = pass<group_joined>(joining);
  const auto entry = entries_.find(request.group);
  const bool has_entry = entry != entries_.end();
  if (has_entry) entry->second.was_joined = true;
  note_subscriptions(request, true);
  if (has_entry) broadcasts_.note_join(request, sender);
  return result;
}

caf::result<group_left> consumer_groups::leave(const leave_consumer_group& request) {
  if (const auto* group = living(request.group)) return broker_.actor()->delegate(*group, request);
  return group_left{}; // without an actor it has no members
}

/// The queues are given back in any case. What was consumed in them counts even when the group's
/// actor has just died.
void consumer_groups::release(const release_queues& notice) {
  auto kept = notice;
  for (auto& position : kept.queues)
    if (!broker_.is_in_open_topic(position)) position.offset = no_offset;
  if (catalog_.find(notice.group) != nullptr) used_.add_queues(notice.group, notice.queues);
  if (const auto* group = living(notice.group)) {
    broker_.actor()->delegate(*group, std::move(kept));
  } else if (catalog_.find(notice.group) != nullptr) {
    await_group(notice.group, [this, kept](const caf::expected<consumer_group_handle>& made) {
      if (made) broker_.send(*made, kept);
    });
  }
}

/// A member may be at work in a topic that was deleted, and perhaps made again. Its offsets, if
/// they were kept, would count in the new topic.
caf::result<offsets_committed> consumer_groups::commit(const commit_offsets& request) {
  if (broadcasts_.take_report(request)) return offsets_committed{};
  if (catalog_.is_light(request.group)) return commit_light_group(request);
  if (catalog_.find(request.group) == nullptr) return no_group(broker_.config(), request.group);
  auto kept = request;
  std::erase_if(kept.positions, [&](const queue_position& position) {
    return !broker_.is_in_open_topic(position);
  });
  if (kept.positions.empty() && !request.positions.empty())
    return make_error(errc::topic_not_exist, "topic " + request.positions.front().queue.topic.value
                                               + " was deleted from broker "
                                               + broker_.config().broker_name
                                               + ", or does not exist; no offset was committed");
  return pass<offsets_committed>(kept);
}

caf::result<offsets_committed> consumer_groups::commit_light_group(const commit_offsets& request) {
  for (const auto& one : request.positions)
    if (auto refused = check_queue(broker_.config(), broker_.open_topic(one.queue.topic),
                                   one.queue.topic, one.queue.id))
      return refused;
  const auto limit = static_cast<std::size_t>(broker_.config().store.max_lmq_consume_queue_num);
  return broker_.actor()->delegate(broker_.metadata_store(),
                                   save_light_offsets{{request.group, request.positions}, limit});
}

caf::result<offsets_committed> consumer_groups::reset(const reset_offsets& request) {
  if (auto prepared = ports_.lanes().prepare_reset(request)) return std::move(*prepared);
  broker_.audit(change_text(request));
  if (auto named = check_name(request.group); !named) return named.error();
  for (const auto& position : request.positions) {
    const auto* topic = broker_.open_topic(position.queue.topic);
    if (auto missing =
          check_queue(broker_.config(), topic, position.queue.topic, position.queue.id))
      return missing;
  }
  using promise_type = caf::typed_response_promise<offsets_committed>;
  const auto forward = [this, request]<class Delegator>(Delegator& delegator,
                                                        const consumer_group_handle& group) {
    promise_type promise;
    if constexpr (std::is_same_v<Delegator, promise_type>)
      promise = delegator;
    else
      promise = broker_.promise<offsets_committed>();
    const confirmation respond = deliver_if_confirmed(promise, offsets_committed{});
    // The group tells of its jumps before it responds.
    broker_.request(group, request)
      .then(
        [this, name = request.group, respond](const offsets_committed&) {
          if (const auto entry = entries_.find(name);
              entry != entries_.end() && entry->second.is_closed)
            return respond(being_deleted(name));
          confirm_jumps(broker_, catalog_, name, respond);
        },
        respond);
    return promise;
  };
  return pass<offsets_committed>(request, forward);
}

caf::result<committed_offsets> consumer_groups::fetch(const fetch_offsets& request) {
  if (catalog_.find(request.group) != nullptr) return pass<committed_offsets>(request);
  if (catalog_.was_deleted(request.group) || catalog_.is_light(request.group))
    return broker_.actor()->delegate(broker_.metadata_store(),
                                     look_up_offsets{request.group, request.queues});
  committed_offsets none;
  for (const auto& queue : request.queues)
    none.positions.push_back({queue, no_offset});
  return none;
}

caf::result<locked_queues> consumer_groups::lock(const lock_queues& request) {
  if (catalog_.find(request.group) == nullptr) return no_group(broker_.config(), request.group);
  if (!request.queues.empty()) note_ordered_consumer(request.group);
  if (!request.queues.empty() && broker_.now() < locks_from_)
    return make_error(
      errc::system_busy,
      "this broker grants no locks until those of an absent replica have expired; try again");
  return pass<locked_queues>(request);
}

void consumer_groups::unlock(const unlock_queues& notice) {
  if (const auto* group = living(notice.group)) broker_.actor()->delegate(*group, notice);
}

caf::result<popped_settled> consumer_groups::settle(settle_popped& request) {
  if (auto refused = ports_.check_lease()) return refused;
  const auto* settings = catalog_.find(request.group);
  if (settings == nullptr) return no_group(broker_.config(), request.group);
  for (const auto& receipt : request.receipts) {
    const auto* topic = broker_.open_topic(receipt.queue.topic);
    if (auto missing = check_queue(broker_.config(), topic, receipt.queue.topic, receipt.queue.id))
      return missing;
  }
  return pass<popped_settled>(local_settlement{std::move(request), lite_parent_of(*settings)});
}

caf::result<popped_settled> consumer_groups::reclaim(const reclaim_popped& request) {
  if (catalog_.find(request.group) == nullptr) return popped_settled{};
  return pass<popped_settled>(request);
}

caf::result<offsets_committed> consumer_groups::remove_topic(const remove_group_topic& request) {
  if (catalog_.find(request.group) == nullptr) return no_group(broker_.config(), request.group);
  const auto family = ports_.lanes().family_of(request.group);
  if (auto refused =
        check_offset_removal(request.group, request.topic,
                             {.is_paused = !catalog_.find(request.group)->consume_enable,
                              .has_lanes = family && !family->lanes.empty()}))
    return refused;
  broker_.audit(change_text(request));
  // If the group refuses, it has a member whose next heartbeat adds the topic again.
  auto observed = catalog_.find(request.group)->observed;
  const auto is_removed = [&](const topic_start& one) { return one.topic == request.topic; };
  if (std::erase_if(observed.start.topics, is_removed) > 0) store_observed(request.group, observed);
  return pass<offsets_committed>(request);
}

caf::result<found_group_actor> consumer_groups::find_actor(const find_group_actor& request) {
  if (catalog_.find(request.group) == nullptr) return no_group(broker_.config(), request.group);
  auto promise = broker_.promise<found_group_actor>();
  with_group(request.group, [=](const caf::expected<consumer_group_handle>& made) mutable {
    if (made)
      promise.deliver(found_group_actor{*made});
    else
      promise.deliver(made.error());
  });
  return promise;
}

} // namespace cafmq
