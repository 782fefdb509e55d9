#include "actors/broker/dispatch/broker_coordinators_actor.hpp"

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/rules/site_rules.hpp"

namespace cafmq::front_door {

namespace {

class own_context final : public broker_context {
public:
  explicit own_context(pointer self) : broker_context(self), self_(self) {}

  const broker_config& config() const override { return self_->state.config; }
  wall_time_ms wall_time() const override { return self_->state.parts.clock(); }
  broker_duty duty() const override { return duty_of(self_->state); }
  caf::error check_role(service wanted) const override { return check_duty(self_->state, wanted); }
  local_broker_handle handle() const override { return self_; }
  metadata_store_handle metadata_store() const override {
    return self_->state.parts.metadata_store;
  }
  void confirm_definitions(const confirmation& then) const override {
    front_door::confirm_definitions(self_, then);
  }
  const topic_map& topics() const override { return self_->state.topics->table().by_name(); }
  const topic_config* open_topic(const topic_name& topic) const override {
    return self_->state.topics->find_open(topic);
  }
  const group_map& groups() const override { return self_->state.groups->catalog().all(); }
  queue_offset stored_end(const local_queue& queue) const override {
    const auto& of_store = self_->state.parts.stored_end;
    return of_store ? of_store(queue) : queue_offset{};
  }
  log_position readable_log_end() const override {
    const auto& of_store = self_->state.parts.log.readable_end;
    return of_store ? of_store() : log_position{};
  }
  std::int32_t stored_queue_count(const topic_name& topic) const override {
    const auto& of_store = self_->state.parts.stored_queue_count;
    return of_store ? of_store(topic) : 0;
  }
  void with_group(const group_name& group, on_group then) const override {
    self_->state.groups->consumers().with_group(
      group, [go_on = std::move(then)](const caf::expected<consumer_group_handle>& made) {
        made ? go_on(consumer_group_handle{*made}) : go_on(made.error());
      });
  }
  void flush_queues(const topic_name& topic, const std::function<void()>& then) const override {
    front_door::flush_queues(self_, topic, then);
  }

private:
  pointer self_;
};

topic_ports ports_for_topics(pointer self) {
  auto* const broker = &self->state;
  topic_ports ports;
  ports.on_changed = [=](const topic_name& topic) { apply_topic_change(self, topic); };
  ports.on_removed = [=](const topic_name& topic) {
    broker->groups->catalog().send_backs().forget(topic);
  };
  ports.announce = [=](const std::vector<topic_name>& topics) {
    broker->registration->announce_topics(topics);
  };
  ports.announce_all = [=] { broker->registration->announce_topics(); };
  ports.end_queues = [=](const topic_name& topic) { end_queues(self, topic); };
  ports.forget_offsets = [=](const topic_name& topic) {
    broker->groups->consumers().forget_offsets_in(topic);
  };
  ports.refresh_layout = [=](const topic_name& topic) { broker->layouts->refresh(topic); };
  ports.find_elsewhere = [=](const topic_name& topic, const auto& then) {
    broker->peers->find_others_with(topic, then);
  };
  ports.check_not_missing = [=](const topic_name& topic, const confirmation& then) {
    broker->peers->check_not_missing(topic, then);
  };
  ports.start_groups = [=](const auto& added, const auto& is_current, const auto& save) {
    broker->groups->consumers().start_in_added_queues(added, is_current, save);
  };
  ports.stored_queues = broker->parts.stored_queues;
  ports.last_stored = broker->parts.last_stored;
  ports.commit_log = broker->parts.commit_log;
  return ports;
}

group_ports ports_for_groups(pointer self) {
  auto* const broker = &self->state;
  group_ports ports;
  ports.lanes = [=]() -> lane_coordinator& { return *broker->lanes; };
  ports.on_changed = [=](const auto& before) { note_group_changes(self, before); };
  ports.admit_watcher = [=](const consumer_group_handle& group) {
    broker->registration->watches().admit_watcher(group);
  };
  ports.dismiss_watcher = [=](const caf::actor_addr& group) {
    broker->registration->watches().dismiss_watcher(group);
  };
  ports.check_lease = [=] { return check_lease(self); };
  ports.make_consumer_group = [=](const group_progress& stored) {
    return broker->parts.make_consumer_group(self->system(), stored, self);
  };
  ports.make_producer_group = [=](const group_name& group) {
    return broker->parts.make_producer_group(self->system(), group);
  };
  ports.make_lag_monitor = [=] { return broker->parts.make_lag_monitor(self->system(), self); };
  ports.counters = broker->parts.counters;
  return ports;
}

registration_ports ports_for_registration(pointer self) {
  auto* const broker = &self->state;
  registration_ports ports;
  ports.facts = [=] {
    const auto& topics = broker->topics->table();
    return registration_facts{.broker_id = registered_id(*broker),
                              .epoch = epoch_of(*broker),
                              .log_id = broker->log_id,
                              .is_forced = is_forced_master(*broker),
                              .permission = routed_permission(*broker),
                              .topics_version = topics.version(),
                              .adopts_topics = topics.adopts_topics(),
                              .is_drained = is_fully_drained(*broker)};
  };
  ports.has_replicas = [=] { return has_keeper(*broker); };
  ports.report_master = [=](const std::string& master) { tell_keeper(self, master); };
  ports.adopt_topics = [=](const std::vector<topic_config>& topics, bool is_last) {
    broker->topics->adopt(topics, is_last);
  };
  ports.stop = [=](caf::error why) { stop(self, std::move(why)); };
  ports.has_messages = broker->parts.log.has_messages;
  ports.connector = broker->parts.connector;
  ports.address = broker->parts.address;
  ports.store_id = broker->parts.identity.id;
  ports.counters = broker->parts.counters;
  ports.lease = broker->parts.lease;
  return ports;
}

topic_journal take_stored_topics(state& broker) {
  auto& parts = broker.parts;
  topic_table topics{broker.config, parts.topics_version, std::move(parts.topics), parts.clock()};
  const bool is_saved = topics.version() == parts.topics_version;
  for (const auto& [name, topic] : topics.by_name())
    parts.counters->read_queues.set(name, topic.read_queues);
  return {std::move(topics), is_saved};
}

lane_ports ports_for_lanes(pointer self) {
  return {.end_pulls = [=](const group_name& group,
                           const topic_name& topic) { end_pulls_in(self, topic, {}, {group}); },
          .reader_of = [=](const group_name& group) { return reader_of(self, group); },
          .note_topic =
            [=](const group_name& group, const topic_name& topic) {
              self->state.groups->consumers().note_topic(group, topic);
            }};
}

layout_ports ports_for_layouts(pointer self) {
  layout_ports ports;
  ports.is_writable = [=](const topic_config& topic) {
    return (topic.perm & routed_permission(self->state) & permission::write) != 0;
  };
  ports.is_drained = [=](const topic_name& topic) { return is_drained_of(self->state, topic); };
  ports.site_generation = [=] { return generation_of(epoch_of(self->state)); };
  ports.save = [=](const topic_name& topic, std::string record, const confirmation& then) {
    self->state.topics->save_layout({topic, std::move(record)}, then);
  };
  ports.confirm = [=](const confirmation& then) { confirm_definitions(self, then); };
  ports.revoke_reads = [=](const topic_name& topic) {
    revoke_reads(self->state, topic);
    end_pulls_in(self, topic, {0}, {});
  };
  ports.store = [=](local_send& batch, const send_responder& to) { take_held(self, batch, to); };
  ports.holders_of = [=](const get_unfinished& one) { return self->state.lanes->holders_of(one); };
  ports.first_unfinished = [=](const group_name& group, const client_id& member,
                               const local_queue& queue) {
    return self->state.groups->broadcasts().first_unfinished(group, member, queue);
  };
  ports.remind = [=](std::chrono::milliseconds delay, layout_reminder due) {
    delay.count() == 0 ? self->send(self, due) : self->delayed_send(self, delay, due);
  };
  ports.commit_log = self->state.parts.commit_log;
  ports.counters = self->state.parts.counters;
  return ports;
}

} // namespace

void apply_topic_change(pointer self, const topic_name& topic) {
  auto& broker = self->state;
  const bool had_layout = broker.layouts->record_of(topic) != nullptr;
  broker.layouts->refresh(topic);
  note_topic_change(self, topic);
  if (!had_layout && broker.layouts->record_of(topic) != nullptr)
    end_pulls_in(self, topic, {0}, {}); // they know no barrier
  const auto* config = broker.topics->table().find(topic);
  broker.parts.counters->read_queues.set(topic, config == nullptr ? 0 : config->read_queues);
  broker.registration->watches().refresh(topic);
}

void begin_coordinators(pointer self) {
  auto& broker = self->state;
  broker.context = std::make_unique<own_context>(self);
  broker.topics = std::make_unique<topic_registry>(
    *broker.context, broker.listing_worker, ports_for_topics(self), take_stored_topics(broker));
  broker.groups = std::make_unique<broker_groups>(
    *broker.context, broker.listing_worker, ports_for_groups(self), std::move(broker.parts.groups));
  broker.registration = std::make_unique<broker_registration>(
    *broker.context, broker.definitions_worker, ports_for_registration(self));
  broker.clients =
    std::make_unique<client_requests>(*broker.context, broker.parts.access, broker.parts.counters);
  broker.peers =
    std::make_unique<broker_peers>(*broker.context, broker.parts.connector, [=](std::size_t turn) {
      return self->state.registration->linked_name_server(turn);
    });
  broker.lanes = std::make_unique<lane_coordinator>(*broker.context, ports_for_lanes(self));
  broker.layouts =
    std::make_unique<layout_coordinator>(*broker.context, *broker.peers, ports_for_layouts(self));
  for (const auto& [name, topic] : broker.topics->table().by_name())
    broker.layouts->refresh(name);
}

} // namespace cafmq::front_door
