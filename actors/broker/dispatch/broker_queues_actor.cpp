#include "actors/broker/dispatch/broker_queues_actor.hpp"

#include <algorithm>
#include <caf/typed_response_promise.hpp>
#include <cassert>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "actors/broker/dispatch/broker_delays_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_transactions_actor.hpp"
#include "actors/broker/dispatch/send_quotas.hpp"
#include "actors/broker/protocol/group_messages.hpp"
#include "actors/broker/shared/request_checks.hpp"
#include "actors/rules/key_placement.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/master_probe.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "messages/storing.hpp"
#include "messages/topic_size_limit.hpp"

namespace cafmq::front_door {

struct queue_desk {
  /// By topic and queue id; null where nobody needed the queue yet, or it died.
  std::unordered_map<topic_name, std::vector<message_queue_handle>> actors;
  std::int32_t living = 0;
  std::vector<message_queue_handle> retired;

  struct held_send {
    local_send batch; ///< its charge limits how many there are
    std::optional<caf::typed_response_promise<send_receipt>> promise; ///< none: one-way
    caf::actor_clock::time_point since;
  };
  std::vector<held_send> held;
  std::set<topic_name> held_topics; ///< of all sends that this handover has held
  send_quotas quotas;
};

namespace {

/// With the tick of the broker this ends before a client gives up a send (3 s).
constexpr std::chrono::milliseconds held_send_limit{2'000};

void drop_oneway(const caf::error& why) {
  log::debug("oneway-dropped", "a one-way send was dropped: ", sentence(why));
}

/// Error: system_busy.
caf::error take_room(const state& broker, local_send& batch) {
  const auto& gauge = broker.parts.gauge;
  batch.charge = gauge->take(static_cast<std::int64_t>(batch.drafts.size()));
  if (batch.charge) return {};
  return make_error(errc::system_busy,
                    "broker " + broker.config.broker_name + " has " + std::to_string(gauge->used())
                      + " bytes of sends in flight, which is the limit; nothing was stored");
}

/// What needs no topic to be refused.
caf::error check_door(pointer self, local_send& batch) {
  const auto& broker = self->state;
  if (auto refused = check_duty(broker, service::storing)) return refused;
  batch.refusal = caf::error{};
  if (batch.only_finds || batch.repeated) {
    const auto* topic =
      is_open_to_clients(batch.topic) ? broker.topics->find_open(batch.topic) : nullptr;
    if (batch.only_finds && topic == nullptr) return make_error(errc::topic_not_exist);
    // D12: a broker that accepts no sends any more can have stored an earlier attempt.
    if (topic != nullptr && (batch.only_finds || (batch.layout == 0 && !batch.key_hash)))
      batch.refusal = check_writable(broker.config, *topic);
    if (batch.only_finds || batch.refusal) return {};
  }
  // The message groups of a closed broker have moved, so their senders must choose again.
  if (batch.layout != 0 && (broker.config.broker_permission & permission::write) == 0)
    if (auto outdated = broker.layouts->place(batch)) return outdated;
  auto refusal = broker.registration->refusal();
  if (refusal.empty()) return check_send(broker.config, batch);
  return make_error(
    errc::service_not_available,
    "broker " + broker.config.broker_name
      + " is not accepting messages, because no name server accepts its registration: " + refusal);
}

/// Copies of keys keep the queue of their originals.
caf::error place_by_content(const topic_config& topic, local_send& batch) {
  if (type_of(topic) == message_type::priority) {
    const auto queue = queue_by_priority(topic, batch);
    if (!queue) return queue.error();
    batch.queue = *queue;
    batch.is_placed = true;
  } else if (is_compacted(topic) && topic.write_queues > 1 && !batch.is_key_copy) {
    const auto queue = queue_of_compacted(topic, batch);
    if (!queue) return queue.error();
    batch.is_placed |= std::exchange(batch.queue, *queue) != *queue;
  }
  return {};
}

/// Takes room for the batch and chooses its queue; the topic is known.
caf::error admit(pointer self, const topic_config& topic, local_send& batch) {
  auto& broker = self->state;
  batch.is_key_copy = batch.producer_group.value == key_copy_group && is_compacted(topic);
  batch.key_window = batch.is_key_copy ? std::chrono::seconds{} : deduplication_window_of(topic);
  batch.lists_messages |= batch.key_layout != 0;
  const bool stores_nothing = batch.only_finds || batch.refusal;
  if (stores_nothing) {
    if (batch.queue.value < 0
        || batch.queue.value >= std::max(topic.read_queues, topic.write_queues))
      batch.queue = {};
    if (auto deferred = batch.only_finds ? broker.layouts->check_peers(batch) : caf::error{})
      return deferred;
  } else {
    const auto wrong_type = check_type(topic, batch);
    if (auto refused = wrong_type ? caf::error{} : broker.layouts->place(batch)) return refused;
    if (auto refused = check_send_topic(broker.config, topic, batch)) return refused;
    if (wrong_type) return wrong_type;
    if (auto deferred = broker.layouts->check_peers(batch)) return deferred;
    if (auto refused = place_by_content(topic, batch)) return refused;
  }
  auto& quotas = broker.queues->quotas;
  quotas.configure(broker.config);
  const auto now = self->clock().now();
  const send_cost cost{topic.topic.value, batch.user, batch.count, std::ssize(batch.drafts.span())};
  // D12: a refusal would leave the sender of a repeated batch in doubt.
  if (!batch.repeated && !stores_nothing)
    if (auto refused = quotas.check(cost, now)) return refused;
  if (!batch.charge)
    if (auto refused = take_room(broker, batch)) return refused;
  batch.type = type_of(batch);
  batch.was_accepted = false;
  const auto limit = size_limit_of(topic);
  const bool has_tier = !broker.config.store.tiered_store_file_path.empty();
  batch.size_limit_bytes = limit.bytes;
  batch.expires_at_limit = limit.expires_oldest && !has_tier;
  if (batch.size_limit_bytes > 0) batch.limited_topic = topic.topic;
  // RocketMQ's clients send retries and dead letters this way, too, and do not read the status.
  batch.needs_replicas = is_retry_topic(topic.topic) || is_dead_letter_topic(topic.topic);
  if (!stores_nothing && is_reply_topic(topic.topic, broker.config))
    self->state.groups->producers().pass_replies(batch);
  if (auto refused = batch.half ? take_halves(self, batch) : take_if_delayed(self, batch))
    return refused;
  if (!stores_nothing) quotas.charge(cost, now);
  return {};
}

/// The same for messages that a broker has accepted before.
caf::error admit_due(pointer self, local_send& batch) {
  auto& broker = self->state;
  const auto* topic = broker.topics->find_open(batch.topic);
  if (topic == nullptr) {
    // The log knows of each deletion, so this one was made too late to be copied.
    if (broker.topics->table().find(batch.topic) == nullptr)
      self->state.topics->create_found(batch.topic, batch.queue.value + 1);
    return make_error(errc::topic_not_exist,
                      "topic " + batch.topic.value + " is being created or deleted");
  }
  // A queue that is closed for sends is about to be removed.
  const auto [fewer, more] = std::minmax(topic->read_queues, topic->write_queues);
  batch.queue.value %= std::max(fewer > 0 ? fewer : more, 1);
  batch.was_accepted = true;
  if (batch.type == message_type::transaction) batch.key_window = deduplication_window_of(*topic);
  batch.taken = self->clock().now();
  return take_room(broker, batch);
}

/// The first send to a topic makes it, where that is allowed, and waits until that is on disk.
/// `go_on` gets the batch then, and its refusal if there is one.
template <class GoOn>
caf::error create_and_send(pointer self, local_send& batch, GoOn go_on) {
  if (auto refused = take_room(self->state, batch)) return refused;
  return self->state.topics->create_by_sending(
    {batch.topic}, [self, batch, go_on](const caf::expected<topic_config>& topic) mutable {
      go_on(batch, topic ? admit(self, *topic, batch) : topic.error());
    });
}

using send_promise = caf::typed_response_promise<send_receipt>;

/// What the broker does between the log's receipt and its own response.
struct receipt_steps {
  /// The sender hears which queue the broker has chosen.
  bool names_queue = false;
  /// The sender gives up its own copy, which may have been on a disk for days. So the log is synced
  /// also under ASYNC_FLUSH. The flusher does that once for all that wait.
  bool syncs = false;

  bool any() const { return names_queue || syncs; }
};

/// The keys of a migration, or set-aside messages. Half messages keep their producer group, so this
/// also matches one that a proxy repeats.
bool is_from_another_store(const local_send& batch) {
  assert(batch.charge); // it is admitted
  return batch.is_key_copy
         || (batch.repeated && batch.any_type
             && (batch.half || batch.producer_group.value == tools_group));
}

void respond_when_synced(pointer self, const send_receipt& receipt, send_responder promise) {
  make_request(self, self->state.parts.commit_log, caf::infinite, sync_log{})
    .then([=](const log_synced&) mutable { promise.deliver(receipt); },
          [=](const caf::error& why) mutable {
            promise.deliver(
              make_error(errc::outcome_unknown,
                         "the message is stored, but the disk is failing: " + sentence(why)));
          });
}

void store_and_respond(pointer self, local_send& batch, receipt_steps steps,
                       send_responder promise) {
  const auto place = batch.queue;
  make_request(self, self->state.parts.commit_log, caf::infinite, std::move(batch))
    .then(
      [=](send_receipt receipt) mutable {
        if (steps.names_queue && receipt.messages.empty()) receipt.queue = place;
        if (steps.syncs) return respond_when_synced(self, receipt, promise);
        promise.deliver(receipt);
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

/// The batch goes to the log, with the promise to answer it, or is refused.
auto answer_with(pointer self, send_responder promise) {
  return [self, promise](local_send& waited, caf::error why) mutable {
    if (why) {
      if (is_layout_error(why) && !waited.charge)
        if (auto refused = take_room(self->state, waited)) why = refused;
      if (is_layout_error(why) && promise.sender() != nullptr)
        self->state.layouts->defer(std::move(waited), *promise.sender(), why);
      else
        promise.deliver(why);
      return;
    }
    const receipt_steps steps{waited.is_placed, is_from_another_store(waited)};
    if (steps.any() || promise.sender() == nullptr)
      store_and_respond(self, waited, steps, promise);
    else
      promise.sender()->delegate(self->state.parts.commit_log, std::move(waited));
  };
}

/// A handover creates no topics and resolves no transactions. No send may overtake a held one.
bool must_hold(const state& broker, const local_send& batch) {
  return duty_of(broker) == broker_duty::pausing
         && (check_duty(broker, service::storing) || batch.half
             || broker.topics->find_open(batch.topic) == nullptr
             || broker.queues->held_topics.contains(batch.topic));
}

/// Error: system_busy.
caf::error hold(pointer self, local_send& batch, std::optional<send_promise> promise) {
  auto& broker = self->state;
  if (auto refused = take_room(broker, batch)) return refused;
  broker.queues->held_topics.insert(batch.topic);
  broker.queues->held.push_back({std::move(batch), std::move(promise), self->clock().now()});
  return {};
}

template <class Reply, class Query>
caf::result<Reply> ask_queue(pointer self, const Query& query) {
  auto& broker = self->state;
  const auto* topic = broker.topics->find_open(query.topic);
  if (auto refused = check_queue(broker.config, topic, query.topic, query.queue)) return refused;
  auto queue = queue_actor(self, *topic, query.queue);
  if (!queue) return queue.error();
  return self->delegate(*queue, query);
}

void end_retired(pointer self, std::size_t count_max) {
  for (auto& rest = self->state.queues->retired; count_max > 0 && !rest.empty(); --count_max) {
    self->demonitor(rest.back().address());
    self->send_exit(rest.back(), caf::exit_reason::user_shutdown);
    rest.pop_back();
  }
}

} // namespace

std::shared_ptr<queue_desk> make_queue_desk() { return std::make_shared<queue_desk>(); }

caf::result<send_receipt> take_send(pointer self, local_send& batch) {
  auto& broker = self->state;
  batch.charge.reset();
  batch.taken = self->clock().now();
  if (batch.probe == probe_kind::ping) {
    if (!broker.context->is_master()) return check_duty(broker, service::storing);
    return send_receipt{};
  }
  if (is_master_probe(batch)) {
    auto probed = self->make_response_promise<send_receipt>();
    broker.layouts->list_masters(batch.topic, probed);
    return probed;
  }
  if (must_hold(broker, batch)) {
    auto waiting = self->make_response_promise<send_receipt>();
    if (auto refused = hold(self, batch, waiting)) waiting.deliver(refused);
    return waiting;
  }
  if (auto refused = check_door(self, batch)) return refused;
  if (const auto* topic = broker.topics->find_open(batch.topic)) {
    auto refused = admit(self, *topic, batch);
    if (!refused && !batch.is_placed && !is_from_another_store(batch))
      return self->delegate(broker.parts.commit_log, std::move(batch));
    auto placed = self->make_response_promise<send_receipt>();
    answer_with(self, send_responder{placed})(batch, std::move(refused));
    return placed;
  }
  auto promise = self->make_response_promise<send_receipt>();
  if (auto refused = create_and_send(self, batch, answer_with(self, send_responder{promise})))
    promise.deliver(refused);
  return promise;
}

void take_held(pointer self, local_send& batch, send_responder promise) {
  auto& broker = self->state;
  auto go_on = answer_with(self, promise);
  if (batch.was_accepted && !batch.only_finds) return go_on(batch, admit_due(self, batch));
  auto refused = check_door(self, batch);
  const auto* topic = refused ? nullptr : broker.topics->find_open(batch.topic);
  if (topic != nullptr) return go_on(batch, admit(self, *topic, batch));
  if (!refused) refused = create_and_send(self, batch, go_on);
  if (refused) promise.deliver(refused);
}

void take_oneway(pointer self, local_oneway& oneway) {
  auto& broker = self->state;
  auto& batch = oneway.batch;
  batch.charge.reset();
  // Only a send with a response finds the home of its key, and its first copy.
  if (const auto* topic = broker.topics->find_open(batch.topic);
      topic != nullptr && deduplication_window_of(*topic).count() > 0)
    return make_request(self, local_broker_handle{self}, caf::infinite, std::move(batch))
      .then([](const send_receipt&) {}, [](const caf::error& why) { drop_oneway(why); });
  const auto is_held = must_hold(broker, batch);
  auto refused = is_held ? hold(self, batch, std::nullopt) : check_door(self, batch);
  if (!refused && !is_held) {
    if (const auto* topic = broker.topics->find_open(batch.topic)) {
      refused = admit(self, *topic, batch);
      if (!refused) self->send(broker.parts.commit_log, std::move(oneway));
    } else {
      refused = create_and_send(self, batch, [self](local_send& waited, const caf::error& why) {
        if (!why) self->send(self->state.parts.commit_log, local_oneway{std::move(waited)});
      });
    }
  }
  if (refused) drop_oneway(refused);
}

caf::result<send_receipt> take_due(pointer self, deliver_due& due) {
  if (due.moves) return move_timers(self, due);
  if (auto refused = admit_due(self, due.batch)) return refused;
  const auto why = self->state.layouts->check_peers(due.batch);
  if (!why) return self->delegate(self->state.parts.commit_log, std::move(due.batch));
  auto promise = self->make_response_promise<send_receipt>();
  self->state.layouts->defer(std::move(due.batch), promise, why);
  return promise;
}

void take_moved(pointer self, local_send& batch, send_promise promise) {
  auto refused = check_duty(self->state, service::storing);
  if (!refused) refused = admit_due(self, batch);
  if (refused)
    promise.deliver(std::move(refused));
  else
    store_and_respond(self, batch, {.syncs = true}, send_responder{promise});
}

caf::expected<message_queue_handle> queue_actor(pointer self, const topic_config& topic,
                                                queue_id id) {
  auto& broker = self->state;
  auto& desk = *broker.queues;
  auto& of_topic = desk.actors[topic.topic];
  auto index = static_cast<std::size_t>(id.value);
  if (index >= of_topic.size()) of_topic.resize(index + 1);
  auto& handle = of_topic[index];
  if (handle) return handle;
  if (desk.living >= broker.config.queue_actors_max)
    return make_error(errc::system_busy, "broker " + broker.config.broker_name + " serves at most "
                                           + std::to_string(desk.living)
                                           + " queues (queueActorsMax)");
  handle = broker.parts.make_queue(self->system(), {topic.topic, id}, topic.created);
  ++desk.living;
  self->monitor(handle);
  return handle;
}

caf::result<queue_bounds> ask_bounds(pointer self, const get_queue_bounds& query) {
  return ask_queue<queue_bounds>(self, query);
}

caf::result<found_offset> ask_offset(pointer self, const search_offset& query) {
  return ask_queue<found_offset>(self, query);
}

void flush_queues(pointer self, const topic_name& topic, const std::function<void()>& then) {
  const auto queues = self->state.queues->actors[topic];
  const countdown open{queues.size(), [=](const caf::error&) { then(); }};
  for (queue_id id; const auto& queue : queues) {
    if (queue)
      make_request(self, queue, caf::infinite, get_queue_bounds{topic, id})
        .then([=](const queue_bounds&) { open.finish(); }, open);
    else
      open.finish();
    ++id.value;
  }
}

void end_pulls_in(pointer self, const topic_name& topic, queue_id first,
                  const std::set<group_name>& groups) {
  const auto known = self->state.queues->actors.find(topic);
  if (known == self->state.queues->actors.end()) return;
  for (auto id = static_cast<std::size_t>(first.value); id < known->second.size(); ++id)
    if (const auto& queue = known->second[id]) self->send(queue, end_waiting_pulls{groups});
}

void release_sends(pointer self) {
  self->state.queues->held_topics.clear();
  for (auto& [batch, promise, since] : std::exchange(self->state.queues->held, {})) {
    batch.charge.reset();
    if (promise) {
      take_held(self, batch, send_responder{*promise});
    } else {
      local_oneway oneway{std::move(batch)};
      take_oneway(self, oneway);
    }
  }
}

void expire_held_sends(pointer self, const caf::error& why) {
  const auto now = self->clock().now();
  std::erase_if(self->state.queues->held, [&](auto& one) {
    if (now - one.since < held_send_limit) return false;
    if (one.promise) one.promise->deliver(why);
    return true;
  });
}

void end_held_sends(pointer self, const caf::error& why) {
  for (auto& one : std::exchange(self->state.queues->held, {}))
    if (one.promise) one.promise->deliver(why);
}

std::int32_t living_queues(const state& broker) { return broker.queues->living; }

void end_queues(pointer self, const topic_name& topic) {
  auto& desk = *self->state.queues;
  auto found = desk.actors.find(topic);
  revoke_reads(self->state, topic);
  if (found == desk.actors.end()) return;
  for (auto& handle : found->second) {
    if (!handle) continue;
    self->demonitor(handle.address());
    self->send_exit(handle, caf::exit_reason::user_shutdown);
    --desk.living;
  }
  desk.actors.erase(found);
}

void end_all_queues(pointer self) {
  retire_queues(self);
  end_retired(self, SIZE_MAX);
}

void retire_queues(pointer self) {
  auto& desk = *self->state.queues;
  while (!desk.actors.empty()) {
    auto& [topic, handles] = *desk.actors.begin();
    if (!was_pulled(self->state, topic))
      for (auto& handle : std::exchange(handles, {}))
        if (handle) desk.retired.push_back(std::move(handle));
    end_queues(self, topic_name{topic});
  }
  desk.living = 0;
  end_retired_queues(self);
}

void end_retired_queues(pointer self) {
  constexpr std::size_t per_step = 1'000;
  end_retired(self, per_step);
}

bool bury_queue(pointer self, const caf::actor_addr& who) {
  auto& desk = *self->state.queues;
  for (auto& [topic, handles] : desk.actors) {
    for (std::size_t id = 0; id < handles.size(); ++id) {
      if (!handles[id] || handles[id].address() != who) continue;
      log::error("queue-actor-died", "the actor of queue ", id, " of topic ", topic,
                 " died; it restarts when it is next needed");
      handles[id] = nullptr;
      revoke_reads(self->state, topic);
      --desk.living;
      return true;
    }
  }
  return false;
}

} // namespace cafmq::front_door
