#include "actors/broker/topics/topic_table.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "actors/rules/added_queues.hpp"
#include "actors/rules/missed_deletions.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/queue_layout.hpp"
#include "actors/rules/topic_attributes.hpp"

namespace cafmq {

namespace {

/// When a topic was made whose store does not say it.
constexpr wall_time_ms created_before_records = 1;

/// On the topic that is named like the cluster: this store has the topics of that cluster. So the
/// mark is on disk together with them, and counts for one cluster only. Its value is the time of
/// the last deletion; releases before 1.2 wrote "true".
constexpr const char* adopted_attribute = "cafmq.hasClusterTopics";

constexpr const char* deleting_attribute = "cafmq.deleting";

/// Only the broker itself can send this: the gateway drops such attributes.
bool marks_started_groups(const set_topic& change, const topic_config& cluster_topic) {
  return change.config.topic == cluster_topic.topic && change.changes && change.changes->size() == 1
         && change.changes->begin()->first.starts_with(groups_started_prefix);
}

} // namespace

bool awaits_deletion(const topic_config& topic) {
  return topic.perm == 0 && topic.attributes.contains(deleting_attribute);
}

topic_table::topic_table(const broker_config& config, data_version version,
                         std::map<topic_name, topic_config> stored, wall_time_ms now)
    : config_(config), version_(version) {
  for (auto& [name, topic] : stored)
    topic.created = std::max(topic.created, created_before_records);
  topics_ = topic_map{std::move(stored)};
  add_system_topics(now);
}

void topic_table::add_system_topics(wall_time_ms now) {
  auto changed =
    !config_.auto_create_topic_enable && topics_.erase({std::string{auto_create_topic_key}});
  if (changed) advance(now);
  for (auto& topic : system_topics(config_)) {
    const auto* known = find(topic.topic);
    // A store from before defaultTopicQueueNums was raised has too few.
    if (known != nullptr && known->write_queues >= topic.write_queues) continue;
    if (!std::exchange(changed, true)) advance(now);
    topic.created = known != nullptr ? known->created : version_.timestamp;
    topics_.set(topic.topic, topic);
  }
}

const topic_config* topic_table::find(const topic_name& topic) const { return topics_.find(topic); }

caf::error topic_table::check_drop(const topic_name& topic) const {
  if (auto refused = check_not_system_topic(topic, config_)) return refused;
  if (find(topic) == nullptr)
    return make_error(errc::topic_not_exist,
                      "topic " + topic.value + " is not on broker " + config_.broker_name);
  return {};
}

bool topic_table::adopts_topics() const {
  const auto* mark = find({config_.broker_cluster_name});
  return mark != nullptr && !mark->attributes.contains(adopted_attribute);
}

wall_time_ms topic_table::last_deletion() const {
  const auto* mark = find({config_.broker_cluster_name});
  if (mark == nullptr || adopts_topics()) return 0;
  const auto& text = mark->attributes.at(adopted_attribute);
  auto time = version_.timestamp;
  std::from_chars(text.data(), text.data() + text.size(), time);
  return time;
}

bool topic_table::may_auto_create(const topic_name& topic) const {
  const auto* key = find({auto_create_topic_key});
  return key != nullptr && (key->perm & permission::inherit) != 0 && check_name(topic);
}

caf::expected<topic_config> topic_table::apply(const topic_change& change, wall_time_ms now) {
  return std::visit([&](const auto& one) { return apply_one(one, now); }, change);
}

topic_table topic_table::excerpt(const std::vector<topic_change>& changes) const {
  topic_table result;
  result.config_ = config_;
  result.version_ = version_;
  const auto add = [&](const topic_name& name) {
    if (const auto* topic = find(name)) result.topics_.set(name, *topic);
  };
  add({auto_create_topic_key});
  for (const auto& topic : system_topics(config_))
    add(topic.topic);
  for (const auto& change : changes)
    std::visit(
      [&](const auto& one) {
        if constexpr (requires { one.topic; }) add(one.topic);
        if constexpr (requires { one.config.topic; }) add(one.config.topic);
      },
      change);
  return result;
}

topic_changes topic_table::changes_since(const topic_table& before) const {
  topic_changes result{version_};
  for (const auto& [name, topic] : topics_)
    if (const auto* former = before.find(name); former == nullptr || *former != topic)
      result.changed.push_back(topic);
  for (const auto& [name, topic] : before.topics_)
    if (!topics_.contains(name)) result.removed.push_back(name);
  return result;
}

void topic_table::apply(const topic_changes& changes) {
  version_ = changes.version;
  for (const auto& topic : changes.removed)
    topics_.erase(topic);
  for (auto topic : changes.changed) {
    topic.created = std::max(topic.created, created_before_records);
    topics_.set(topic.topic, topic);
  }
}

std::vector<topic_config> topics_in(const topic_map& topics) {
  std::vector<topic_config> result;
  result.reserve(topics.size());
  for (const auto& [name, topic] : topics)
    result.push_back(topic);
  return result;
}

caf::expected<topic_config> topic_table::apply_one(const set_topic& change, wall_time_ms now) {
  if (const auto* own = find({config_.broker_cluster_name});
      own != nullptr && marks_started_groups(change, *own)) {
    auto marked = *own;
    merge_attributes(marked, *change.changes);
    advance(now);
    return topics_.set(marked.topic, marked);
  }
  auto wanted = change.config;
  if (change.changes) {
    if (const auto* before = find(wanted.topic))
      wanted.attributes = before->attributes;
    else
      wanted.attributes = {{inferred_scope_attribute, "true"}};
    merge_attributes(wanted, *change.changes);
  }
  wanted.attributes.erase(deleting_attribute);
  if (const auto* before = find(wanted.topic); before != nullptr && awaits_deletion(*before))
    return make_error(errc::system_busy, "topic " + wanted.topic.value
                                           + " is being deleted from broker " + config_.broker_name
                                           + "; try again when its replicas are in sync");
  const auto* known = find(wanted.topic);
  if (auto refused = check_topic_values(known, wanted, config_)) return refused;
  if (known != nullptr && change.must_be_new)
    return make_error(errc::topic_exist_already, "topic " + wanted.topic.value
                                                   + " already exists on broker "
                                                   + config_.broker_name);
  if (auto refused = check_topic_features(known, wanted, config_)) return refused;
  if (known == nullptr) return insert(std::move(wanted), now);
  wanted.created = known->created;
  wanted.attributes.erase(layout_attribute);
  if (const auto own = known->attributes.find(layout_attribute); own != known->attributes.end())
    wanted.attributes.insert(*own);
  if (const auto own = known->attributes.find(static_mapping_attribute);
      own != known->attributes.end())
    wanted.attributes.insert(*own); // unless the change brings a new one
  if (*known == wanted) return wanted;
  topics_.set(wanted.topic, wanted);
  advance(now);
  return wanted;
}

caf::expected<topic_config> topic_table::apply_one(const auto_create_topic& change,
                                                   wall_time_ms now) {
  if (const auto* known = find(change.topic)) return *known;
  if (auto named = check_name(change.topic); !named) return named.error();
  if (!may_auto_create(change.topic))
    return make_error(errc::topic_not_exist,
                      "topic " + change.topic.value + " is not on broker " + config_.broker_name
                        + ", which does not create topics automatically; create it first");
  const auto& key = *find({auto_create_topic_key});
  topic_config made;
  made.topic = change.topic;
  made.read_queues = made.write_queues = std::min(
    change.queues > 0 ? change.queues : config_.default_topic_queue_nums, key.write_queues);
  made.perm = key.perm & ~permission::inherit;
  return insert(std::move(made), now);
}

caf::expected<topic_config> topic_table::apply_one(const set_layout& change, wall_time_ms now) {
  const auto* known = find(change.topic);
  if (known == nullptr)
    return make_error(errc::topic_not_exist, "there is no topic " + change.topic.value);
  set_attribute(*known, layout_attribute, change.record);
  advance(now);
  return *find(change.topic);
}

caf::expected<topic_config> topic_table::apply_one(const renew_topic& change, wall_time_ms now) {
  if (auto refused = check_drop(change.topic)) return refused;
  auto topic = *find(change.topic);
  if (awaits_deletion(topic)) return topic;
  advance(now);
  if (!config_.controller_addr.empty()) {
    topic.perm = 0;
    topic.attributes[deleting_attribute] = "true";
  }
  topic.created = std::max(version_.timestamp, topic.created + 1);
  return topics_.set(change.topic, std::move(topic));
}

caf::expected<topic_config> topic_table::apply_one(const drop_topic& change, wall_time_ms now) {
  if (auto refused = check_drop(change.topic)) return refused;
  auto dropped = *find(change.topic);
  // A topic that the others have created again since their deletion must still be taken.
  const auto as_of = std::max(last_deletion(), change.missed_at);
  topics_.erase(change.topic);
  advance(now);
  mark_adopted(change.missed_at > 0 ? as_of : version_.timestamp);
  return dropped;
}

caf::expected<topic_config> topic_table::apply_one(const adopt_topic& change, wall_time_ms now) {
  const auto& topic = change.config.topic;
  if (const auto* known = find(topic)) return *known;
  if (!adopts_topics())
    return make_error(errc::topic_not_exist, "broker " + config_.broker_name
                                               + " already has the topics of its cluster, without "
                                               + topic.value);
  return apply_one(set_topic{change.config, true}, now);
}

caf::expected<topic_config> topic_table::apply_one(const end_adoption&, wall_time_ms now) {
  if (adopts_topics()) {
    mark_adopted(0);
    advance(now);
  }
  return *find({config_.broker_cluster_name});
}

caf::expected<topic_config> topic_table::apply_one(const use_settings& change, wall_time_ms now) {
  config_ = change.config;
  add_system_topics(now);
  return *find({config_.broker_cluster_name});
}

caf::expected<topic_config> topic_table::apply_one(const record_deletion& change,
                                                   wall_time_ms now) {
  const auto before = *find({config_.broker_cluster_name});
  auto marked = with_record(before, {config_.broker_name}, change);
  if (!marked || *marked == before) return marked;
  advance(now);
  return topics_.set(before.topic, std::move(*marked));
}

void topic_table::mark_adopted(wall_time_ms deletion) {
  if (const auto* mark = find({config_.broker_cluster_name}))
    set_attribute(*mark, adopted_attribute, std::to_string(deletion));
}

void topic_table::set_attribute(topic_config topic, const std::string& name, std::string value) {
  topic.attributes[name] = std::move(value);
  topics_.set(topic.topic, topic);
}

topic_config topic_table::insert(topic_config topic, wall_time_ms now) {
  advance(now);
  topic.created = version_.timestamp;
  topics_.set(topic.topic, topic);
  return topic;
}

void topic_table::advance(wall_time_ms now) {
  ++version_.counter;
  // It never repeats, so that it can also tell a topic from an earlier one of its name.
  version_.timestamp = std::max(now, version_.timestamp + 1);
}

} // namespace cafmq
