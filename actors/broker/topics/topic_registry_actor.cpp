#include "actors/broker/topics/topic_registry_actor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/shared/request_checks.hpp"
#include "actors/rules/added_queues.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/definition_rules.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/queue_layout.hpp"
#include "actors/rules/topic_attributes.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/compaction.hpp"

namespace cafmq {

namespace {

/// Topic changes that may wait for the disk (RocketMQ: adminBrokerThreadPoolQueueCapacity).
constexpr std::size_t waiting_changes_max = 10'000;

/// Of a topic that is new here. A drain brings its keys along.
bool begins_compaction(const update_topic& request) {
  auto topic = request.config;
  if (request.changes) merge_attributes(topic, *request.changes);
  return is_compacted(topic) && std::ranges::none_of(topic.attributes, [](const auto& one) {
           return one.first.starts_with(pending_keys_prefix);
         });
}

} // namespace

topic_registry::topic_registry(const broker_context& broker, snapshot_worker& listing_worker,
                               topic_ports ports, topic_journal stored)
    : broker_(broker), listing_worker_(listing_worker), ports_(std::move(ports)),
      journal_(std::move(stored)) {
  index_all();
}

topic_registry::requests::behavior_type topic_registry::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::writing, this, &topic_registry::update),
    broker_.while_serving(service::writing, this, &topic_registry::remove),
    broker_.while_serving(service::writing, this, &topic_registry::record),
    [this](const get_topic_configs& query) { return list(query); });
}

const topic_config* topic_registry::find_open(const topic_name& topic) const {
  // All light queues share one configuration, and so one queue actor.
  static const topic_config light{all_light_queues().topic, 1, 1, permission::read, 0, false, {}};
  if (broker_.config().store.enable_lmq && is_light_name(topic.value)) return &light;
  return is_closed(topic) ? nullptr : table().find(topic);
}

std::set<topic_name> topic_registry::closed_topics() const {
  auto result = marked_;
  for (const auto& [topic, waiting] : deleting_)
    result.insert(topic);
  return result;
}

const topic_config* topic_registry::first_static_topic() const {
  return static_topics_.empty() ? nullptr : table().find(*static_topics_.begin());
}

caf::result<topic_configs> topic_registry::list(const get_topic_configs& query) {
  if (const auto& all = table().by_name(); query.topic.value.empty())
    return listing_worker_.respond<topic_configs>(broker_.actor(), all.size(),
                                                  [all] { return topic_configs{topics_in(all)}; });
  const auto* topic = find_open(query.topic);
  if (auto missing = check_queue(broker_.config(), topic, query.topic, {0})) return missing;
  topic_configs found{{*topic}};
  found.topics.front().topic = query.topic; // light queues share theirs
  return found;
}

bool topic_registry::is_closed(const topic_name& topic) const {
  return deleting_.contains(topic) || marked_.contains(topic);
}

/// `topic`: null if it was removed.
void topic_registry::index(const topic_name& name, const topic_config* topic) {
  marked_.erase(name);
  static_topics_.erase(name);
  if (topic == nullptr) return;
  if (awaits_deletion(*topic)) marked_.insert(name);
  if (topic->attributes.contains(static_mapping_attribute)) static_topics_.insert(name);
}

void topic_registry::index_all() {
  marked_.clear();
  static_topics_.clear();
  for (const auto& [name, topic] : table().by_name())
    index(name, &topic);
}

caf::error topic_registry::busy_with_changes() const {
  return make_error(errc::system_busy, "too many topic changes are waiting for the disk of broker "
                                         + broker_.config().broker_name + "; try again later");
}

caf::error topic_registry::being_deleted(const topic_name& topic) const {
  return make_error(errc::topic_not_exist, "topic " + topic.value + " is being deleted from broker "
                                             + broker_.config().broker_name);
}

/// The retry and dead-letter topics of groups count, but are never refused.
caf::error topic_registry::check_room(const topic_name& topic) const {
  constexpr std::size_t topics_max = 250'000;
  if (table().size() < topics_max || table().find(topic) != nullptr) return {};
  return make_error(errc::invalid_parameter, "broker " + broker_.config().broker_name
                                               + " has too many topics; the limit is "
                                               + std::to_string(topics_max));
}

/// Calls `done` once the change is on disk or refused. False when too many changes wait.
bool topic_registry::submit_change(topic_change change, on_outcome done) {
  if (changes_.size() >= waiting_changes_max) return false;
  auto ticket = journal_.submit(std::move(change));
  changes_.emplace(ticket, std::move(done));
  save_when_due();
  return true;
}

void topic_registry::save_when_due() {
  // Else the topics are a copy, and the master changes them.
  if (!journal_.is_due() || !broker_.serves_groups()) return;
  auto save = journal_.begin_save(broker_.wall_time());
  settle(save.outcomes);
  if (!save.changes) return;
  const auto end = [this, generation = generation_,
                    changes = *save.changes](const caf::error& why) {
    if (generation == generation_) end_save(changes, why);
  };
  const auto due = std::make_shared<topic_journal::save>(std::move(save));
  start_groups_in_added_queues(*due->changes, [=, this](const caf::error& why) {
    if (why) return end(why);
    (due->whole
       ? broker_.request(broker_.metadata_store(),
                         save_topics{due->changes->version, std::move(*due->whole)})
       : broker_.request(broker_.metadata_store(), save_topic_changes{std::move(*due->changes)}))
      .then([end](const metadata_saved&) { end({}); }, end);
  });
}

/// `save` follows, so a log that has the queues has the groups' offsets in them, too. Nothing
/// follows if the journal restarts meanwhile.
void topic_registry::start_groups_in_added_queues(const topic_changes& changes,
                                                  const confirmation& save) {
  std::vector<queue_position> added;
  for (const auto& topic : changes.changed)
    if (const auto* before = find_open(topic.topic);
        before != nullptr && is_of_applications(topic.topic, broker_.config()))
      std::ranges::move(added_queues(before, topic), std::back_inserter(added));
  if (added.empty()) return save({});
  const auto is_current = [this, generation = generation_] { return generation == generation_; };
  ports_.start_groups(added, is_current, save);
}

void topic_registry::end_save(const topic_changes& changes, const caf::error& failure) {
  if (failure) log::error("topics-not-saved", "the topics were not stored: ", sentence(failure));
  const auto before = table().version();
  auto outcomes = journal_.end_save(failure);
  if (table().version() != before) announce(changes);
  settle(outcomes);
  if (!failure) save_when_due(); // a failed one is tried again with the next tick
}

void topic_registry::settle(const std::vector<topic_journal::outcome>& outcomes) {
  for (const auto& outcome : outcomes) {
    auto waiting = changes_.extract(outcome.id);
    if (!waiting.empty()) waiting.mapped()(outcome);
  }
}

void topic_registry::announce(const topic_changes& changes) {
  std::vector<topic_name> names = changes.removed;
  for (const auto& topic : changes.changed)
    names.push_back(topic.topic);
  for (const auto& topic : names)
    index(topic, table().find(topic));
  for (const auto& topic : names)
    ports_.on_changed(topic);
  for (const auto& topic : changes.removed)
    ports_.on_removed(topic);
  ports_.announce(names);
}

caf::result<topic_changed> topic_registry::update(const update_topic& request) {
  if (request.is_for_send) return create_for_producer(request.config);
  broker_.audit(change_text(request));
  if (auto refused = check_room(request.config.topic)) return refused;
  auto promise = broker_.promise<topic_changed>();
  // Consumers ask for their retry topics again and again.
  const bool is_retries = is_retry_topic(request.config.topic);
  auto done = [=, this](const topic_journal::outcome& outcome) mutable {
    if (outcome.topic)
      broker_.confirm_definitions(deliver_if_confirmed(promise, topic_changed{*outcome.topic}));
    else if (const auto& refusal = outcome.topic.error();
             code_of(refusal) != errc::topic_exist_already || is_retries)
      promise.deliver(refusal);
    else
      broker_.confirm_definitions(
        [=](const caf::error& why) mutable { promise.deliver(why ? why : refusal); });
  };
  auto submit = [=, this](caf::expected<std::set<broker_name>> others) mutable {
    if (const auto refused = broker_.check_role(service::writing))
      promise.deliver(refused);
    else if (!others)
      promise.deliver(make_error(errc::system_busy, "a name server must say whether topic "
                                                      + request.config.topic.value
                                                      + " exists: " + sentence(others.error())));
    else if (!others->empty())
      promise.deliver(make_error(
        errc::invalid_parameter,
        "topic " + request.config.topic.value + " is on broker " + others->begin()->value
          + ", and a compacted topic has one broker name, so that each key has one queue; use it "
            "there, or delete it first"));
    else if (!submit_change(set_topic{request.config, request.must_be_new, request.changes}, done))
      promise.deliver(busy_with_changes());
  };
  if (table().find(request.config.topic) == nullptr && begins_compaction(request))
    ports_.find_elsewhere(request.config.topic, submit);
  else
    submit(std::set<broker_name>{});
  return promise;
}

/// A topic of missing brokers has settings that this one does not know, such as a deduplication
/// window.
caf::error topic_registry::create_by_sending(const auto_create_topic& wanted, on_topic done) {
  const auto& topic = wanted.topic;
  if (is_closed(topic)) return being_deleted(topic);
  if (!table().may_auto_create(topic))
    return make_error(errc::topic_not_exist,
                      "topic " + topic.value + " is not on broker " + broker_.config().broker_name
                        + ", which does not create topics automatically; create it first");
  if (auto refused = check_room(topic)) return refused;
  if (creating_.size() >= waiting_changes_max && !creating_.contains(topic))
    return busy_with_changes();
  auto& waiting = creating_[topic];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return {};
  const auto finish = [this, topic](const caf::expected<topic_config>& made) {
    const auto ended = creating_.extract(topic);
    for (const auto& one : ended.mapped())
      one(made);
  };
  ports_.check_not_missing(topic, [=, this](caf::error refused) {
    if (!refused) refused = broker_.check_role(service::writing);
    if (!refused && is_closed(wanted.topic)) refused = being_deleted(wanted.topic);
    if (!refused && !submit_change(wanted, [=](const auto& outcome) { finish(outcome.topic); }))
      refused = busy_with_changes();
    if (refused) finish(refused);
  });
  return {};
}

caf::result<topic_changed> topic_registry::create_for_producer(const topic_config& expected) {
  if (const auto* known = find_open(expected.topic)) return topic_changed{*known};
  auto promise = broker_.promise<topic_changed>();
  const auto respond = [promise](const caf::expected<topic_config>& made) mutable {
    made ? promise.deliver(topic_changed{*made}) : promise.deliver(made.error());
  };
  if (auto refused = create_by_sending({expected.topic, expected.write_queues}, respond))
    promise.deliver(std::move(refused));
  return promise;
}

caf::error topic_registry::create_for_group(const topic_name& topic, std::int32_t queues,
                                            on_topic done) {
  if (is_closed(topic)) return being_deleted(topic);
  topic_config config;
  config.topic = topic;
  config.read_queues = config.write_queues = queues;
  auto finish = [done = std::move(done)](const topic_journal::outcome& outcome) {
    done(outcome.topic);
  };
  if (!submit_change(set_topic{std::move(config)}, std::move(finish))) return busy_with_changes();
  return {};
}

void topic_registry::create_found(const topic_name& topic, std::int32_t queues) {
  topic_config config;
  config.topic = topic;
  config.read_queues = config.write_queues = queues;
  log::warn("topic-recovered", "the log has messages of topic ", topic,
            ", which is not in the topic table; it is created with ", queues, " queues");
  submit_change(set_topic{std::move(config)}, [](const auto&) {});
}

/// The master died before its slave, which takes over, heard that the topic has more queues.
void topic_registry::widen_topic(topic_config topic, std::int32_t queues) {
  log::warn("topic-queues-recovered", "the log has messages in queue ", queues - 1, " of topic ",
            topic.topic, ", but the topic table had fewer; the topic now has ", queues, " queues");
  topic.read_queues = topic.write_queues = queues;
  submit_change(set_topic{std::move(topic)}, [](const auto&) {});
}

void topic_registry::recover_from_log() {
  if (!ports_.stored_queues) return;
  // Messages in a queue that was taken away are older than the table.
  auto is_newer_than_table = [&](const local_queue& queue) {
    return ports_.last_stored(queue) >= table().version().timestamp;
  };
  std::map<topic_name, std::int32_t> lacking;
  for (const auto& queue : ports_.stored_queues()) {
    const auto* known = table().find(queue.topic);
    if (known == nullptr
        || (queue.id.value >= std::max(known->read_queues, known->write_queues)
            && is_newer_than_table(queue)))
      lacking[queue.topic] = std::max(lacking[queue.topic], queue.id.value + 1);
  }
  for (const auto& [topic, queues] : lacking)
    if (const auto* known = table().find(topic))
      widen_topic(*known, queues);
    else
      create_found(topic, queues);
}

void topic_registry::adopt(const std::vector<topic_config>& topics, bool is_last) {
  const auto& known = table();
  if (!known.adopts_topics() || broker_.check_role(service::writing)) return;
  auto report = [](const topic_journal::outcome& outcome) {
    if (outcome.topic)
      log::info("topic-adopted", "topic ", outcome.topic->topic,
                " was created, because all brokers of the cluster have it");
  };
  bool lacks_none = true;
  for (const auto& topic : topics) {
    if (known.find(topic.topic) != nullptr || awaits_deletion(topic)) continue;
    lacks_none = false;
    has_joined_cluster_ = true;
    submit_change(adopt_topic{topic}, report);
  }
  if (lacks_none && is_last) submit_change(end_adoption{}, [](const auto&) {});
}

void topic_registry::save_layout(set_layout change, const confirmation& done) {
  const auto finish = [done](const topic_journal::outcome& outcome) {
    done(outcome.topic ? caf::error{} : outcome.topic.error());
  };
  if (!submit_change(std::move(change), finish)) done(busy_with_changes());
}

void topic_registry::reconfigure(const std::function<void()>& then) {
  const use_settings change{broker_.config()};
  const bool is_own_table = broker_.serves_groups();
  if (is_own_table && submit_change(change, [then](const auto&) { then(); })) return;
  end_changes(busy_with_changes());
  auto changed = table();
  static_cast<void>(changed.apply(change, broker_.wall_time()));
  restart_journal({std::move(changed), false});
  ports_.announce_all();
  then();
}

caf::result<topic_deleted> topic_registry::remove(const delete_topic& request) {
  broker_.audit(change_text(request));
  const auto& topic = request.topic;
  if (auto refused = table().check_drop(topic)) return refused;
  auto promise = broker_.promise<topic_deleted>();
  const auto [waiting, is_new] = deleting_.try_emplace(topic);
  const auto respond = deliver_if_confirmed(promise, topic_deleted{});
  if (waiting->second.size() >= waiting_changes_max)
    respond(busy_with_changes());
  else
    waiting->second.emplace_back([=, this](const caf::error& why) {
      why ? respond(why) : broker_.confirm_definitions(respond);
    });
  if (is_new) request.missed_at > 0 ? run_missed_deletion(request) : run_deletion(topic);
  return promise;
}

/// Clients may have created the topic again meanwhile, and their messages must stay. The clocks of
/// the command and of this broker can differ, so all that came since the start counts as new.
void topic_registry::run_missed_deletion(const delete_topic& request) {
  const auto& topic = request.topic;
  const auto since = std::min(request.missed_at, started_at_);
  const auto decide = [=, this, generation = generation_](caf::error why) {
    if (generation != generation_) return;
    const auto* known = table().find(topic);
    if (!why && (known == nullptr || known->created > request.missed_at))
      why = make_error(errc::topic_not_exist, "topic " + topic.value + " is deleted already");
    for (queue_id id; !why && id.value < broker_.stored_queue_count(topic); ++id.value)
      if (ports_.last_stored({topic, id}) >= since)
        why = make_error(errc::topic_exist_already, "it has got new messages");
    if (!why) return run_deletion(topic, request.missed_at);
    if (const auto waiting = deleting_.extract(topic))
      for (const auto& then : waiting.mapped())
        then(why);
  };
  // The topic is closed, so after this the log has all its sends.
  broker_.request(ports_.commit_log, sync_log{})
    .then([=](const log_synced&) { decide({}); }, [=](const caf::error& why) { decide(why); });
}

caf::result<deletion_recorded> topic_registry::record(const record_deletion& request) {
  broker_.audit(change_text(request));
  auto promise = broker_.promise<deletion_recorded>();
  const auto respond = deliver_if_confirmed(promise, deletion_recorded{});
  const auto done = [=, this](const topic_journal::outcome& outcome) {
    outcome.topic ? broker_.confirm_definitions(respond) : respond(outcome.topic.error());
  };
  if (!submit_change(request, done)) respond(busy_with_changes());
  return promise;
}

void topic_registry::resume_deletions() {
  if (marked_.empty() || broker_.check_role(service::writing)) return;
  for (const auto& topic : marked_)
    if (deleting_.try_emplace(topic).second) run_deletion(topic);
}

/// Only a mark that no failover can undo lets the messages go. The table comes last, so a deletion
/// that the disk refuses, or that a crash cuts short, can be repeated.
void topic_registry::run_deletion(const topic_name& topic, wall_time_ms missed_at) {
  const auto is_current = [this, generation = generation_] { return generation == generation_; };
  const confirmation end = [=, this](const caf::error& why) {
    if (!is_current()) return;
    if (const auto waiting = deleting_.extract(topic))
      for (const auto& then : waiting.mapped())
        then(why);
  };
  const auto submit = [=, this](topic_change change, const confirmation& then) {
    const auto saved = [then](const topic_journal::outcome& outcome) {
      then(outcome.topic ? caf::error{} : outcome.topic.error());
    };
    if (!submit_change(std::move(change), saved)) end(busy_with_changes());
  };
  const auto drop = [=, this](const queues_removed&) {
    if (!is_current()) return;
    ports_.forget_offsets(topic);
    submit(drop_topic{topic, missed_at}, end);
  };
  const confirmation remove_messages = [=, this](const caf::error& why) {
    if (why || !is_current()) return end(why);
    broker_.request(ports_.commit_log, remove_queues{topic}).then(drop, end);
  };
  submit(renew_topic{topic}, [=, this](const caf::error& why) {
    if (why) return end(why);
    ports_.end_queues(topic);
    const bool is_marked = marked_.contains(topic);
    is_marked && !planted(bug::delete_unconfirmed) ? broker_.confirm_definitions(remove_messages)
                                                   : remove_messages({});
  });
}

void topic_registry::learn(topics_document topics) {
  const auto before = table();
  const auto version = topics.version;
  topic_table learned{broker_.config(), version, std::move(topics.topics), broker_.wall_time()};
  const auto is_saved = learned.version() == version;
  end_changes(broker_.check_role(service::writing));
  restart_journal({std::move(learned), is_saved});
  index_all();
  std::vector<topic_name> changed;
  for (const auto& [name, topic] : before.by_name()) {
    const auto* now = table().find(name);
    if (now == nullptr || now->created != topic.created) ports_.end_queues(name);
    if (now == nullptr || *now != topic)
      changed.push_back(name);
    else if (has_layout(topic))
      ports_.refresh_layout(name); // another master must confirm its layout again
  }
  for (const auto& [name, topic] : table().by_name())
    if (before.find(name) == nullptr) changed.push_back(name);
  for (const auto& name : changed)
    ports_.on_changed(name);
  changed.empty() ? ports_.announce({}) : ports_.announce_all();
}

void topic_registry::learn(const topic_changes& changes) {
  // A replica that has just served groups may still be saving. The master's changes count.
  if (journal_.is_saving())
    abandon_changes(make_error(errc::is_slave, "broker " + broker_.config().broker_name
                                                 + " follows the topics of its master"));
  for (const auto& topic : changes.removed)
    ports_.end_queues(topic);
  for (const auto& topic : changes.changed)
    if (const auto* known = table().find(topic.topic); known && known->created != topic.created)
      ports_.end_queues(topic.topic);
  journal_.learn(changes);
  announce(changes);
}

void topic_registry::end_changes(const caf::error& why) {
  for (const auto& [topic, waiting] : std::exchange(deleting_, {}))
    for (const auto& then : waiting)
      then(make_error(errc::outcome_unknown,
                      "broker " + broker_.config().broker_name
                        + " stopped or changed its role during the deletion; repeat the command"));
  for (auto& [id, go_on] : std::exchange(changes_, {}))
    go_on({id, {}, caf::expected<topic_config>{why}});
}

void topic_registry::abandon_changes(const caf::error& why) {
  end_changes(why);
  restart_journal({table(), false});
}

void topic_registry::restart_journal(topic_journal journal) {
  journal_ = std::move(journal);
  ++generation_;
  changes_.clear();
  deleting_.clear();
}

} // namespace cafmq
