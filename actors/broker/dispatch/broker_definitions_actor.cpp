#include "actors/broker/dispatch/broker_definitions_actor.hpp"

#include <utility>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_group_desk_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/rules/definition_rules.hpp"
#include "config/settings_overlay.hpp"
#include "messages/codec/group_json.hpp"

namespace cafmq::front_door {

/// Most requests find nothing changed, and then nothing is copied or encoded.
struct definitions_cache {
  broker_definitions last;
  data_version topics;
  std::map<group_name, group_settings> groups;
  std::pair<std::uint64_t, bool>
    groups_as_of{}; ///< their revision, and autoCreateSubscriptionGroup
};

namespace {

bool refresh_settings(const state& broker, broker_definitions& known) {
  static const auto fields = [] {
    std::vector<const config_field*> found;
    for (const auto& field : field_table())
      if (!cluster_key_of(field.path()).empty()) found.push_back(&field);
    return found;
  }();
  settings all;
  all.broker = broker.config;
  const auto& record = broker.config.cluster_settings;
  bool has_changed = std::exchange(known.cluster_settings, record) != record;
  for (const auto* field : fields) {
    const auto value = to_text(field->get(all));
    has_changed |= std::exchange(known.settings[field->path()], value) != value;
  }
  return has_changed;
}

bool refresh_topics(const state& broker, definitions_cache& cache) {
  const auto& table = topics_of(broker);
  if (std::exchange(cache.topics, table.version()) == table.version()) return false;
  cache.last.topics = table.all();
  std::erase_if(cache.last.topics, [&](const topic_config& one) {
    return !is_of_applications(one.topic, broker.config)
           || open_topic(broker, one.topic) == nullptr;
  });
  cache.last.is_new = table.adopts_topics();
  cache.last.last_deletion = table.last_deletion();
  return true;
}

bool refresh_groups(const state& broker, definitions_cache& cache) {
  const std::pair current{broker.groups->revision, broker.config.auto_create_subscription_group};
  if (std::exchange(cache.groups_as_of, current) == current) return false;
  const group_settings usual;
  const auto& all = broker.groups->on_disk;
  const auto is_outdated = [&](const auto& one) {
    const auto now = all.find(one.first);
    return now == all.end() || now->second != one.second;
  };
  bool has_changed = std::erase_if(cache.groups, is_outdated) > 0;
  if (has_changed)
    std::erase_if(cache.last.groups,
                  [&](const auto& one) { return !cache.groups.contains(one.first); });
  for (const auto& [group, own] : all) {
    const bool is_configured = own != usual || !broker.config.auto_create_subscription_group;
    if (!is_configured || !cache.groups.try_emplace(group, own).second) continue;
    cache.last.groups[group] = encode_group_settings(group, own);
    has_changed = true;
  }
  return has_changed;
}

} // namespace

broker_definitions definitions_of(state& broker, const get_definitions& request) {
  if (!broker.definitions) broker.definitions = std::make_shared<definitions_cache>();
  auto& cache = *broker.definitions;
  const bool leads = duty_of(broker) == broker_duty::leading;
  if (cache.last.is_master != leads) cache = {{cache.last.version, leads}, {}, {}};
  bool has_changed = refresh_settings(broker, cache.last);
  has_changed |= leads && refresh_topics(broker, cache);
  has_changed |= leads && refresh_groups(broker, cache);
  auto& version = cache.last.version;
  if (has_changed) version = {version.counter + 1, broker.started_at};
  return request.known == version ? broker_definitions{version} : cache.last;
}

} // namespace cafmq::front_door
