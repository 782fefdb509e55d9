#include "actors/broker/dispatch/broker_coordinators_actor.hpp"

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"

namespace cafmq::front_door {

namespace {

class own_context final : public broker_context {
public:
  explicit own_context(pointer self) : broker_context(self), self_(self) {}

  const broker_config& config() const override { return self_->state.config; }
  wall_time_ms wall_time() const override { return self_->state.parts.clock(); }
  broker_duty duty() const override { return duty_of(self_->state); }
  bool serves_groups() const override { return !check_duty(self_->state, service::groups); }
  const topic_config* find_topic(const topic_name& topic) const override {
    return topics_of(self_->state).find(topic);
  }
  const topic_config* open_topic(const topic_name& topic) const override {
    return front_door::open_topic(self_->state, topic);
  }
  const group_map& groups() const override { return self_->state.groups->on_disk; }
  queue_offset stored_end(const local_queue& queue) const override {
    const auto& of_store = self_->state.parts.stored_end;
    return of_store ? of_store(queue) : queue_offset{};
  }
  std::int32_t stored_queue_count(const topic_name& topic) const override {
    const auto& of_store = self_->state.parts.stored_queue_count;
    return of_store ? of_store(topic) : 0;
  }
  void with_group(const group_name& group, on_group then) const override {
    front_door::with_group(self_, group, std::move(then));
  }
  void flush_queues(const topic_name& topic, const std::function<void()>& then) const override {
    front_door::flush_queues(self_, topic, then);
  }

private:
  pointer self_;
};

lane_ports ports_for_lanes(pointer self) {
  return {
    .end_pulls = [=](const group_name& group,
                     const topic_name& topic) { end_pulls_in(self, topic, {}, {group}); },
    .reader_of = [=](const group_name& group) { return reader_of(self, group); },
    .note_topic = [=](const group_name& group,
                      const topic_name& topic) { self->state.groups->used.add(group, topic); }};
}

layout_ports ports_for_layouts(pointer self) {
  layout_ports ports;
  ports.is_writable = [=](const topic_config& topic) {
    return (topic.perm & routed_permission(self->state) & permission::write) != 0;
  };
  ports.is_drained = [=](const topic_name& topic) { return is_drained_of(self->state, topic); };
  ports.save = [=](const topic_name& topic, std::string record, const confirmation& then) {
    save_layout(self, {topic, std::move(record)}, then);
  };
  ports.confirm = [=](const confirmation& then) { confirm_definitions(self, then); };
  ports.revoke_reads = [=](const topic_name& topic) { revoke_reads(self->state, topic); };
  ports.holders_of = [=](const get_unfinished& one) { return self->state.lanes->holders_of(one); };
  ports.remind = [=](std::chrono::milliseconds delay, layout_reminder due) {
    delay.count() == 0 ? self->send(self, due) : self->delayed_send(self, delay, due);
  };
  ports.commit_log = self->state.parts.commit_log;
  ports.counters = self->state.parts.counters;
  return ports;
}

} // namespace

void begin_coordinators(pointer self) {
  auto& broker = self->state;
  broker.context = std::make_unique<own_context>(self);
  broker.peers =
    std::make_unique<broker_peers>(*broker.context, broker.parts.connector, [=](std::size_t turn) {
      return linked_name_server(self->state, turn);
    });
  broker.lanes = std::make_unique<lane_coordinator>(*broker.context, ports_for_lanes(self));
  broker.layouts =
    std::make_unique<layout_coordinator>(*broker.context, *broker.peers, ports_for_layouts(self));
  for (const auto& [name, topic] : topics_of(broker).by_name())
    broker.layouts->refresh(name);
}

} // namespace cafmq::front_door
