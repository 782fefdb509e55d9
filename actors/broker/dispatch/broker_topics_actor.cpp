#include "actors/broker/dispatch/broker_topics_actor.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/broker/dispatch/added_queues_actor.hpp"
#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_permission.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_retries_actor.hpp"
#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/route_watches_actor.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/topic_attributes.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/planted_bug.hpp"

namespace cafmq::front_door {

struct topic_desk {
  topic_journal journal;
  /// What happens once a change is on disk or refused.
  std::map<topic_journal::ticket, std::function<void(const topic_journal::outcome&)>> changes;
  /// Topics whose deletion is under way, and who waits for it. They are closed to all.
  std::map<topic_name, std::vector<confirmation>> deleting;
  std::set<topic_name> marked; ///< all that `awaits_deletion`
  std::set<topic_name> static_topics;

  /// `topic`: null if it was removed.
  void index(const topic_name& name, const topic_config* topic) {
    marked.erase(name);
    static_topics.erase(name);
    if (topic == nullptr) return;
    if (awaits_deletion(*topic)) marked.insert(name);
    if (topic->attributes.contains(static_mapping_attribute)) static_topics.insert(name);
  }
};

namespace {

/// Topic changes that may wait for the disk (RocketMQ: adminBrokerThreadPoolQueueCapacity).
constexpr std::size_t waiting_changes_max = 10'000;

caf::error busy_with_changes(const state& broker) {
  return make_error(errc::system_busy, "too many topic changes are waiting for the disk of broker "
                                         + broker.config.broker_name + "; try again later");
}

/// The retry and dead-letter topics of groups count, but are never refused.
caf::error check_room(const state& broker, const topic_name& topic) {
  constexpr std::size_t topics_max = 250'000;
  const auto& table = broker.topics->journal.table();
  if (table.size() < topics_max || table.find(topic) != nullptr) return {};
  return make_error(errc::invalid_parameter, "broker " + broker.config.broker_name
                                               + " has too many topics; the limit is "
                                               + std::to_string(topics_max));
}

void settle(pointer self, const std::vector<topic_journal::outcome>& outcomes) {
  auto& changes = self->state.topics->changes;
  for (const auto& outcome : outcomes) {
    auto waiting = changes.extract(outcome.id);
    if (!waiting.empty()) waiting.mapped()(outcome);
  }
}

void announce(pointer self, const topic_changes& changes) {
  std::vector<topic_name> names = changes.removed;
  for (const auto& topic : changes.changed)
    names.push_back(topic.topic);
  auto& desk = *self->state.topics;
  for (const auto& topic : names)
    desk.index(topic, desk.journal.table().find(topic));
  for (const auto& topic : names)
    topic_became(self, topic);
  for (const auto& topic : changes.removed)
    forget_send_backs(self, topic);
  announce_topics(self, names);
}

void end_save(pointer self, const topic_changes& changes, const caf::error& failure) {
  auto& journal = self->state.topics->journal;
  if (failure) log::error("topics-not-saved", "the topics were not stored: ", sentence(failure));
  const auto before = journal.table().version();
  auto outcomes = journal.end_save(failure);
  if (journal.table().version() != before) announce(self, changes);
  settle(self, outcomes);
  if (!failure) save_topics_when_due(self); // a failed one is tried again with the next tick
}

/// Calls `done` once the change is on disk or refused. False when too many changes wait.
bool submit_change(pointer self, topic_change change,
                   std::function<void(const topic_journal::outcome&)> done) {
  auto& desk = *self->state.topics;
  if (desk.changes.size() >= waiting_changes_max) return false;
  auto ticket = desk.journal.submit(std::move(change));
  desk.changes.emplace(ticket, std::move(done));
  save_topics_when_due(self);
  return true;
}

caf::error being_deleted(const state& broker, const topic_name& topic) {
  return make_error(errc::topic_not_exist, "topic " + topic.value + " is being deleted from broker "
                                             + broker.config.broker_name);
}

/// The master died before its slave, which takes over, heard that the topic has more queues.
void widen_topic(pointer self, topic_config topic, std::int32_t queues) {
  log::warn("topic-queues-recovered", "the log has messages in queue ", queues - 1, " of topic ",
            topic.topic, ", but the topic table had fewer; the topic now has ", queues, " queues");
  topic.read_queues = topic.write_queues = queues;
  submit_change(self, set_topic{std::move(topic)}, [](const auto&) {});
}

bool is_closed(const topic_desk& desk, const topic_name& topic) {
  return desk.deleting.contains(topic) || desk.marked.contains(topic);
}

/// Only a mark that no failover can undo lets the messages go. The table comes last, so a deletion
/// that the disk refuses, or that a crash cuts short, can be repeated.
void run_deletion(pointer self, const topic_name& topic) {
  const auto desk = self->state.topics;
  const confirmation end = [weak = std::weak_ptr{desk}, topic](const caf::error& why) {
    if (const auto current = weak.lock())
      if (const auto waiting = current->deleting.extract(topic))
        for (const auto& then : waiting.mapped())
          then(why);
  };
  const auto is_current = [self, weak = std::weak_ptr{desk}] {
    return weak.lock() == self->state.topics;
  };
  const auto submit = [=](topic_change change, const confirmation& then) {
    const auto saved = [then](const topic_journal::outcome& outcome) {
      then(outcome.topic ? caf::error{} : outcome.topic.error());
    };
    if (!submit_change(self, std::move(change), saved)) end(busy_with_changes(self->state));
  };
  const auto drop = [=](const queues_removed&) {
    if (!is_current()) return;
    forget_offsets_in(self, topic);
    submit(drop_topic{topic}, end);
  };
  const confirmation remove = [=](const caf::error& why) {
    if (why || !is_current()) return end(why);
    make_request(self, self->state.parts.commit_log, caf::infinite, remove_queues{topic})
      .then(drop, end);
  };
  submit(renew_topic{topic}, [=](const caf::error& why) {
    if (why) return end(why);
    end_queues(self, topic);
    const bool is_marked = self->state.topics->marked.contains(topic);
    is_marked && !planted(bug::delete_unconfirmed) ? confirm_definitions(self, remove) : remove({});
  });
}

/// The disk may differ from the table, and no change is in progress.
void restart_journal(state& broker, topic_table table) {
  const auto& former = *broker.topics;
  broker.topics = std::make_shared<topic_desk>(
    topic_desk{{std::move(table), false}, {}, {}, former.marked, former.static_topics});
}

} // namespace

std::shared_ptr<topic_desk> make_topic_desk(topic_journal topics) {
  auto desk = std::make_shared<topic_desk>();
  desk->journal = std::move(topics);
  for (const auto& [name, topic] : desk->journal.table().by_name())
    desk->index(name, &topic);
  return desk;
}

void save_topics_when_due(pointer self) {
  auto& broker = self->state;
  auto& journal = broker.topics->journal;
  // Else the topics are a copy, and the master changes them.
  if (!journal.is_due() || check_duty(broker, service::groups)) return;
  auto save = journal.begin_save(broker.parts.clock());
  settle(self, save.outcomes);
  if (!save.changes) return;
  const auto end = [self, desk = broker.topics, changes = *save.changes](const caf::error& why) {
    if (self->state.topics == desk) end_save(self, changes, why);
  };
  const auto due = std::make_shared<topic_journal::save>(std::move(save));
  start_groups_in_added_queues(self, *due->changes, [=](const caf::error& why) {
    if (why) return end(why);
    (due->whole ? make_request(self, self->state.parts.metadata_store, caf::infinite,
                               save_topics{due->changes->version, std::move(*due->whole)})
                : make_request(self, history_of(self->state), caf::infinite,
                               save_topic_changes{std::move(*due->changes)}))
      .then([end](const metadata_saved&) { end({}); }, end);
  });
}

caf::result<topic_changed> change_topic(pointer self, const update_topic& request) {
  audit::native_change(self->system(), self->current_sender(), change_text(request));
  if (auto refused = check_room(self->state, request.config.topic)) return refused;
  auto promise = self->make_response_promise<topic_changed>();
  // Consumers ask for their retry topics again and again.
  const bool is_retries = is_retry_topic(request.config.topic);
  auto done = [=](const topic_journal::outcome& outcome) mutable {
    if (outcome.topic)
      confirm_definitions(self, deliver_if_confirmed(promise, topic_changed{*outcome.topic}));
    else if (const auto& refusal = outcome.topic.error();
             code_of(refusal) != errc::topic_exist_already || is_retries)
      promise.deliver(refusal);
    else
      confirm_definitions(
        self, [=](const caf::error& why) mutable { promise.deliver(why ? why : refusal); });
  };
  if (!submit_change(self, set_topic{request.config, request.must_be_new, request.changes}, done))
    promise.deliver(busy_with_changes(self->state));
  return promise;
}

const topic_config* open_topic(const state& broker, const topic_name& topic) {
  // All light queues share one configuration, and so one queue actor.
  static const topic_config light{all_light_queues().topic, 1, 1, permission::read, 0, false, {}};
  if (broker.config.store.enable_lmq && is_light_name(topic.value)) return &light;
  const auto& desk = *broker.topics;
  return is_closed(desk, topic) ? nullptr : desk.journal.table().find(topic);
}

bool is_in_open_topic(const state& broker, const queue_position& position) {
  const auto* topic = open_topic(broker, position.queue.topic);
  const auto created = position.history.topic_created; // 0: the client does not know
  return topic != nullptr && (created == 0 || created == topic->created);
}

const topic_table& topics_of(const state& broker) { return broker.topics->journal.table(); }

std::set<topic_name> closed_topics(const state& broker) {
  auto result = broker.topics->marked;
  for (const auto& [topic, waiting] : broker.topics->deleting)
    result.insert(topic);
  return result;
}

const topic_config* first_static_topic(const state& broker) {
  const auto& names = broker.topics->static_topics;
  return names.empty() ? nullptr : topics_of(broker).find(*names.begin());
}

caf::error create_by_sending(pointer self, const topic_name& topic,
                             std::function<void(const caf::expected<topic_config>&)> done) {
  auto& broker = self->state;
  if (is_closed(*broker.topics, topic)) return being_deleted(broker, topic);
  if (!topics_of(broker).may_auto_create(topic))
    return make_error(errc::topic_not_exist,
                      "topic " + topic.value + " is not on broker " + broker.config.broker_name
                        + ", which does not create topics automatically; create it first");
  if (auto refused = check_room(broker, topic)) return refused;
  auto finish = [done = std::move(done)](const topic_journal::outcome& outcome) {
    done(outcome.topic);
  };
  if (!submit_change(self, auto_create_topic{topic}, std::move(finish)))
    return busy_with_changes(broker);
  return {};
}

caf::error make_topic_of_group(pointer self, const topic_name& topic, std::int32_t queues,
                               std::function<void(const caf::expected<topic_config>&)> done) {
  if (is_closed(*self->state.topics, topic)) return being_deleted(self->state, topic);
  topic_config config;
  config.topic = topic;
  config.read_queues = config.write_queues = queues;
  auto finish = [done = std::move(done)](const topic_journal::outcome& outcome) {
    done(outcome.topic);
  };
  if (!submit_change(self, set_topic{std::move(config)}, std::move(finish)))
    return busy_with_changes(self->state);
  return {};
}

void save_layout(pointer self, set_layout change,
                 const std::function<void(const caf::error&)>& done) {
  const auto finish = [done](const topic_journal::outcome& outcome) {
    done(outcome.topic ? caf::error{} : outcome.topic.error());
  };
  if (!submit_change(self, std::move(change), finish)) done(busy_with_changes(self->state));
}

void adopt_topics(pointer self, const std::vector<topic_config>& topics, bool is_last) {
  const auto& known = topics_of(self->state);
  if (!known.adopts_topics() || check_duty(self->state, service::writing)) return;
  auto report = [](const topic_journal::outcome& outcome) {
    if (outcome.topic)
      log::info("topic-adopted", "topic ", outcome.topic->topic,
                " was created, because all brokers of the cluster have it");
  };
  bool lacks_none = true;
  for (const auto& topic : topics) {
    if (known.find(topic.topic) != nullptr || awaits_deletion(topic)) continue;
    lacks_none = false;
    self->state.has_joined_cluster = true;
    submit_change(self, adopt_topic{without_broker_permission(topic)}, report);
  }
  if (lacks_none && is_last) submit_change(self, end_adoption{}, [](const auto&) {});
}

/// What is under way has no meaning any more, so the whole desk is new.
void abandon_topic_changes(pointer self, const caf::error& why) {
  end_topic_changes(self, why);
  restart_journal(self->state, topics_of(self->state));
}

void reconfigure_topics(pointer self, const std::function<void()>& then) {
  auto& broker = self->state;
  const use_settings change{broker.config};
  const bool is_own_table = !check_duty(broker, service::groups);
  if (is_own_table && submit_change(self, change, [then](const auto&) { then(); })) return;
  end_topic_changes(self, busy_with_changes(broker));
  auto table = topics_of(broker);
  static_cast<void>(table.apply(change, broker.parts.clock()));
  restart_journal(broker, std::move(table));
  announce_topics(self);
  then();
}

void learn_topics(pointer self, topics_document topics) {
  auto& broker = self->state;
  const auto former = broker.topics;
  const auto version = topics.version;
  topic_table table{broker.config, version, std::move(topics.topics), broker.parts.clock()};
  const auto is_saved = table.version() == version;
  end_topic_changes(self, check_duty(broker, service::writing));
  broker.topics = make_topic_desk({std::move(table), is_saved});
  const auto& before = former->journal.table();
  std::vector<topic_name> changed;
  for (const auto& [name, topic] : before.by_name()) {
    const auto* now = topics_of(broker).find(name);
    if (now == nullptr || now->created != topic.created) end_queues(self, name);
    if (now == nullptr || *now != topic)
      changed.push_back(name);
    else if (type_of(topic) == message_type::fifo)
      broker.layouts->refresh(name); // another master must confirm its layout again
  }
  for (const auto& [name, topic] : topics_of(broker).by_name())
    if (before.find(name) == nullptr) changed.push_back(name);
  for (const auto& name : changed)
    topic_became(self, name);
  changed.empty() ? announce_topics(self, {}) : announce_topics(self);
}

void learn_topics(pointer self, const topic_changes& changes) {
  const auto& table = topics_of(self->state);
  for (const auto& topic : changes.removed)
    end_queues(self, topic);
  for (const auto& topic : changes.changed)
    if (const auto* known = table.find(topic.topic); known && known->created != topic.created)
      end_queues(self, topic.topic);
  self->state.topics->journal.learn(changes);
  announce(self, changes);
}

void make_stored_topics(pointer self) {
  auto& broker = self->state;
  if (!broker.parts.stored_queues) return;
  const auto& table = topics_of(broker);
  // Messages in a queue that was taken away are older than the table.
  auto is_newer_than_table = [&](const local_queue& queue) {
    return broker.parts.last_stored(queue) >= table.version().timestamp;
  };
  std::map<topic_name, std::int32_t> lacking;
  for (const auto& queue : broker.parts.stored_queues()) {
    const auto* known = table.find(queue.topic);
    if (known == nullptr
        || (queue.id.value >= std::max(known->read_queues, known->write_queues)
            && is_newer_than_table(queue)))
      lacking[queue.topic] = std::max(lacking[queue.topic], queue.id.value + 1);
  }
  for (const auto& [topic, queues] : lacking)
    if (const auto* known = table.find(topic))
      widen_topic(self, *known, queues);
    else
      make_found_topic(self, topic, queues);
}

void make_found_topic(pointer self, const topic_name& topic, std::int32_t queues) {
  topic_config config;
  config.topic = topic;
  config.read_queues = config.write_queues = queues;
  log::warn("topic-recovered", "the log has messages of topic ", topic,
            ", which is not in the topic table; it is created with ", queues, " queues");
  submit_change(self, set_topic{std::move(config)}, [](const auto&) {});
}

void end_topic_changes(pointer self, const caf::error& why) {
  for (const auto& [topic, waiting] : std::exchange(self->state.topics->deleting, {}))
    for (const auto& then : waiting)
      then(make_error(errc::outcome_unknown,
                      "broker " + self->state.config.broker_name
                        + " stopped or changed its role during the deletion; repeat the command"));
  for (auto& [id, go_on] : std::exchange(self->state.topics->changes, {}))
    go_on({id, {}, caf::expected<topic_config>{why}});
}

caf::result<topic_deleted> remove_topic(pointer self, const delete_topic& request) {
  audit::native_change(self->system(), self->current_sender(), change_text(request));
  auto& broker = self->state;
  const auto& topic = request.topic;
  if (auto refused = topics_of(broker).check_drop(topic)) return refused;
  auto promise = self->make_response_promise<topic_deleted>();
  const auto [waiting, is_new] = broker.topics->deleting.try_emplace(topic);
  const auto respond = deliver_if_confirmed(promise, topic_deleted{});
  if (waiting->second.size() >= waiting_changes_max)
    respond(busy_with_changes(broker));
  else
    waiting->second.emplace_back(
      [=](const caf::error& why) { why ? respond(why) : confirm_definitions(self, respond); });
  if (is_new) run_deletion(self, topic);
  return promise;
}

void resume_deletions(pointer self) {
  auto& desk = *self->state.topics;
  if (desk.marked.empty() || check_duty(self->state, service::writing)) return;
  for (const auto& topic : desk.marked)
    if (desk.deleting.try_emplace(topic).second) run_deletion(self, topic);
}

} // namespace cafmq::front_door
