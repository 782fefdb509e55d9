#include "actors/broker/dispatch/broker_groups_actor.hpp"

#include <caf/typed_response_promise.hpp>
#include <functional>
#include <vector>

#include "actors/broker/dispatch/broker_broadcasts_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_group_moves_actor.hpp"
#include "actors/broker/dispatch/broker_lag_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/light_groups_actor.hpp"
#include "actors/broker/dispatch/request_checks.hpp"
#include "actors/broker/dispatch/route_watches_actor.hpp"
#include "actors/broker/protocol/light_messages.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/group_rules.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"

namespace cafmq::front_door {

namespace {

/// The group's offsets were read, or cannot be read: those who waited go on.
void loaded(pointer self, const group_name& group, const caf::expected<group_progress>& stored) {
  auto& broker = self->state;
  broker.groups->loading.erase(group);
  auto known = broker.groups->entries.find(group);
  if (known == broker.groups->entries.end() || !known->second.is_loading) return; // all have ended
  auto& entry = known->second;
  entry.is_loading = false;
  caf::expected<consumer_group_handle> made{caf::error{}};
  if (auto refused = check_duty(broker, service::groups)) {
    made = std::move(refused);
  } else if (stored) {
    note_used_topics(broker, *stored);
    entry.consumers = broker.parts.make_consumer_group(self->system(), *stored,
                                                       caf::actor_cast<group_host_handle>(self));
    self->monitor(entry.consumers);
    broker.groups->by_actor.emplace(entry.consumers.address(), group);
    admit_watcher(self, entry.consumers);
    made = entry.consumers;
    if (std::ranges::any_of(stored->owners, &queue_owner::is_locked))
      note_ordered_consumer(self, group); // an earlier release has not stored that
  } else {
    log::error("group-not-loaded", "group ", group,
               " could not be saved or loaded: ", sentence(stored.error()));
    made = stored.error();
  }
  auto waiting = std::exchange(entry.waiting, {});
  for (auto& go_on : waiting)
    go_on(made);
}

void load(pointer self, const group_name& group) {
  auto& broker = self->state;
  make_request(self, broker.parts.metadata_store, caf::infinite, load_offsets{group})
    .then([=](const group_progress& stored) { loaded(self, group, stored); },
          [=](caf::error& failure) { loaded(self, group, std::move(failure)); });
}

/// A new group is on disk before anything of it is answered.
void save_and_load(pointer self, const group_name& group) {
  auto& broker = self->state;
  if (broker.groups->on_disk.contains(group)) return load(self, group);
  make_request(self, broker.parts.metadata_store, caf::infinite, save_group{group})
    .then(
      [=](const metadata_saved&) {
        self->state.groups->add_group(group);
        update_lag_monitor(self, std::set{group});
        load(self, group);
      },
      [=](caf::error& failure) { loaded(self, group, std::move(failure)); });
}

const consumer_group_handle* living(const state& broker, const group_name& group) {
  auto found = broker.groups->entries.find(group);
  return found == broker.groups->entries.end() || !found->second.consumers
           ? nullptr
           : &found->second.consumers;
}

} // namespace

void note_used_topics(const state& broker, const group_progress& progress) {
  auto& used = broker.groups->used;
  used.add_queues(progress.group, progress.offsets);
  used.add_queues(progress.group, progress.owners);
  for (const auto& one : progress.popped)
    used.add(progress.group, stored_queue_of(one.queue).topic);
}

void await_group(pointer self, const group_name& group,
                 std::function<void(const caf::expected<consumer_group_handle>&)> go_on) {
  auto& entry = self->state.groups->entries[group];
  if (entry.is_closed) return go_on(being_deleted(self->state, group));
  entry.waiting.push_back(std::move(go_on));
  if (std::exchange(entry.is_loading, true)) return;
  self->state.groups->loading.insert(group);
  save_and_load(self, group);
}

caf::error too_many(const state& broker, const std::string& what) {
  return make_error(errc::system_busy,
                    "broker " + broker.config.broker_name + " has too many " + what);
}

caf::error no_group(const state& broker, const group_name& group) {
  return make_error(errc::group_not_exist,
                    "group " + group.value + " is not on broker " + broker.config.broker_name);
}

caf::error being_deleted(const state& broker, const group_name& group) {
  return make_error(errc::system_busy, "group " + group.value + " is being deleted from broker "
                                         + broker.config.broker_name + "; try again in a moment");
}

void with_group(pointer self, const group_name& group,
                std::function<void(const caf::expected<consumer_group_handle>&)> go_on) {
  if (const auto* known = living(self->state, group)) return go_on(*known);
  await_group(self, group, std::move(go_on));
}

std::shared_ptr<group_desk> make_group_desk(std::map<group_name, group_settings> on_disk) {
  auto desk = std::make_shared<group_desk>();
  desk->set_groups(std::move(on_disk));
  return desk;
}

std::int32_t known_groups(const state& broker) {
  return static_cast<std::int32_t>(broker.groups->on_disk.size());
}

const group_settings* settings_of(const state& broker, const group_name& group) {
  return broker.groups->on_disk.find(group);
}

bool was_deleted(const state& broker, const group_name& group) {
  return broker.groups->deleted.contains(group) && !broker.groups->on_disk.contains(group);
}

caf::result<group_joined> join_consumers(pointer self, const join_consumer_group& request) {
  auto& broker = self->state;
  const auto* settings = settings_of(broker, request.group);
  if (auto refused = check_join(broker.config, settings, request)) return refused;
  if (auto refused =
        broker.lanes->check_member(request.group, request.model == message_model::broadcasting))
    return refused;
  auto joining = request;
  joining.notifies_members = settings == nullptr || settings->notifies_members;
  const auto sender = caf::actor_cast<caf::actor_addr>(self->current_sender());
  auto result = to_group<group_joined>(self, joining);
  if (const auto entry = broker.groups->entries.find(request.group);
      entry != broker.groups->entries.end())
    entry->second.was_joined = true;
  note_subscriptions(self, request);
  note_broadcast_join(self, request, sender);
  return result;
}

caf::result<group_left> leave_consumers(pointer self, const leave_consumer_group& request) {
  if (const auto* group = living(self->state, request.group))
    return self->delegate(*group, request);
  return group_left{}; // without an actor it has no members
}

/// The queues are given back in any case. What was consumed in them counts even when the group's
/// actor has just died.
void take_release(pointer self, const release_queues& notice) {
  const auto& broker = self->state;
  auto kept = notice;
  for (auto& position : kept.queues)
    if (!is_in_open_topic(broker, position)) position.offset = no_offset;
  if (settings_of(broker, notice.group) != nullptr)
    broker.groups->used.add_queues(notice.group, notice.queues);
  if (const auto* group = living(broker, notice.group)) {
    self->delegate(*group, std::move(kept));
  } else if (settings_of(broker, notice.group) != nullptr) {
    await_group(self, notice.group, [self, kept](const caf::expected<consumer_group_handle>& made) {
      if (made) self->send(*made, kept);
    });
  }
}

void take_unlock(pointer self, const unlock_queues& notice) {
  if (const auto* group = living(self->state, notice.group)) self->delegate(*group, notice);
}

/// A member may be at work in a topic that was deleted, and perhaps made again. Its offsets, if
/// they were kept, would count in the new topic.
caf::result<offsets_committed> take_commit(pointer self, const commit_offsets& request) {
  const auto& broker = self->state;
  if (take_broadcast_report(self, request)) return offsets_committed{};
  if (is_light_group(broker, request.group)) return commit_light_group(self, request);
  if (settings_of(broker, request.group) == nullptr) return no_group(broker, request.group);
  auto kept = request;
  std::erase_if(kept.positions, [&](const queue_position& position) {
    return !is_in_open_topic(broker, position);
  });
  if (kept.positions.empty() && !request.positions.empty())
    return make_error(errc::topic_not_exist, "topic " + request.positions.front().queue.topic.value
                                               + " was deleted from broker "
                                               + broker.config.broker_name
                                               + ", or does not exist; no offset was committed");
  return to_group<offsets_committed>(self, kept);
}

caf::result<offsets_committed> take_reset(pointer self, const reset_offsets& request) {
  if (auto prepared = self->state.lanes->prepare_reset(request)) return std::move(*prepared);
  audit::native_change(self->system(), self->current_sender(), change_text(request));
  const auto& broker = self->state;
  if (auto named = check_name(request.group); !named) return named.error();
  for (const auto& position : request.positions) {
    const auto* topic = open_topic(broker, position.queue.topic);
    if (auto missing = check_queue(broker.config, topic, position.queue.topic, position.queue.id))
      return missing;
  }
  return to_group<offsets_committed>(self, request);
}

caf::result<group_updated> take_group_configuration(pointer self, const configure_group& request) {
  return change_group(self, update_of(request));
}

caf::result<popped_settled> take_settling(pointer self, settle_popped& request) {
  if (auto refused = check_lease(self)) return refused;
  const auto& broker = self->state;
  const auto* settings = settings_of(broker, request.group);
  if (settings == nullptr) return no_group(broker, request.group);
  request.lite_parent = lite_parent_of(*settings);
  for (const auto& receipt : request.receipts) {
    const auto* topic = open_topic(broker, receipt.queue.topic);
    if (auto missing = check_queue(broker.config, topic, receipt.queue.topic, receipt.queue.id))
      return missing;
  }
  return to_group<popped_settled>(self, request);
}

caf::result<committed_offsets> ask_offsets(pointer self, const fetch_offsets& request) {
  if (settings_of(self->state, request.group) != nullptr)
    return to_group<committed_offsets>(self, request);
  if (was_deleted(self->state, request.group) || is_light_group(self->state, request.group))
    return self->delegate(caf::actor_cast<light_offsets_handle>(self->state.parts.metadata_store),
                          look_up_offsets{request.group, request.queues});
  committed_offsets none;
  for (const auto& queue : request.queues)
    none.positions.push_back({queue, no_offset});
  return none;
}

caf::result<locked_queues> take_lock(pointer self, const lock_queues& request) {
  if (settings_of(self->state, request.group) == nullptr)
    return no_group(self->state, request.group);
  if (!request.queues.empty()) note_ordered_consumer(self, request.group);
  if (!request.queues.empty() && self->clock().now() < self->state.groups->locks_from)
    return make_error(
      errc::system_busy,
      "this broker grants no locks until those of an absent replica have expired; try again");
  return to_group<locked_queues>(self, request);
}

caf::result<offsets_committed> take_topic_removal(pointer self, const remove_group_topic& request) {
  const auto& broker = self->state;
  if (settings_of(broker, request.group) == nullptr) return no_group(broker, request.group);
  if (is_retry_topic(request.topic) || is_dead_letter_topic(request.topic))
    return make_error(errc::invalid_parameter,
                      "retry and dead-letter topics cannot be removed from a group; skip their "
                      "messages with: cafmq group reset");
  if (!settings_of(broker, request.group)->consume_enable)
    return make_error(errc::no_permission, "group " + request.group.value
                                             + " is paused, so its consumers' subscriptions are "
                                               "unknown; resume it before you remove a topic");
  // A handover reads from the offsets of both sides.
  if (const auto family = broker.lanes->family_of(request.group); family && !family->lanes.empty())
    return make_error(
      errc::no_permission,
      "group " + request.group.value
        + " is a lane or has lanes; close and delete the lanes before you remove a topic");
  audit::native_change(self->system(), self->current_sender(), change_text(request));
  return to_group<offsets_committed>(self, request);
}

void remember_group(pointer self, const group_name& group) {
  auto& broker = self->state;
  if (broker.groups->on_disk.size() >= groups_max || is_light_group(broker, group)) return;
  broker.groups->add_group(group);
  update_lag_monitor(self, std::set{group});
  make_request(self, broker.parts.metadata_store, caf::infinite, save_group{group})
    .then([](const metadata_saved&) {},
          [=](const caf::error& failure) {
            log::error("group-not-saved", "group ", group, " was not written: ", sentence(failure));
            self->state.groups->on_disk.erase(group);
            ++self->state.groups->revision;
            update_lag_monitor(self, std::set{group});
          });
}

void forget_offsets_in(pointer self, const topic_name& topic) {
  auto& broker = self->state;
  self->send(broker.parts.metadata_store, forget_offsets{topic, {}});
  auto groups = broker.groups->used.groups_of(topic);
  groups.insert(broker.groups->loading.begin(), broker.groups->loading.end());
  for (const auto& group : groups) {
    const auto found = broker.groups->entries.find(group);
    if (found == broker.groups->entries.end()) continue;
    auto& entry = found->second;
    forget_broadcast_positions(broker, group, topic);
    if (entry.consumers)
      self->send(entry.consumers, forget_topic{topic});
    else if (entry.is_loading) // behind the commits that wait already
      entry.waiting.push_back([=](const caf::expected<consumer_group_handle>& made) {
        if (made) self->send(*made, forget_topic{topic});
      });
  }
}

bool bury_group(pointer self, const caf::actor_addr& who) {
  auto& groups = *self->state.groups;
  const auto known = groups.by_actor.extract(who);
  const auto found = known ? groups.entries.find(known.mapped()) : groups.entries.end();
  if (found == groups.entries.end()) return false;
  auto& [group, entry] = *found;
  if (entry.consumers.address() == who) {
    dismiss_watcher(self, who);
    entry.consumers = nullptr;
    if (const auto deletion = std::exchange(entry.ended, {}))
      deletion();
    else
      log::error("group-actor-died", "the actor of consumer group ", group,
                 " died; it restarts from the stored offsets when it is next needed");
  } else if (entry.producers.address() == who) {
    log::error("group-actor-died", "the actor of producer group ", group, " died");
    entry.producers = nullptr;
    update_lag_monitor(self, std::set{group});
  }
  return true;
}

} // namespace cafmq::front_door
