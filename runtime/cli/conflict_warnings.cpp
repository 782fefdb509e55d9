#include "runtime/cli/conflict_warnings.hpp"

#include <algorithm>
#include <cstdio>
#include <optional>

#include "actors/rules/definition_rules.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

struct master_features {
  broker_name name;
  std::vector<topic_config> topics;
  broker_settings settings;
};

std::vector<master_features> features_of_masters(admin& cluster, const topic_name& topic) {
  std::vector<master_features> all;
  const auto brokers = cluster.brokers();
  if (!brokers) return all;
  for (const auto& broker : *brokers) {
    if (broker.id != 0) continue;
    auto topics = cluster.topics_of(broker, topic);
    if (!topics) continue;
    const auto shown = cluster.settings(broker);
    all.push_back({broker.name, std::move(*topics), shown ? *shown : broker_settings{}});
  }
  return all;
}

std::set<topic_name> broadcast_topics_of(admin& cluster) {
  std::set<topic_name> topics;
  if (const auto overview = cluster.groups(false))
    for (const auto& group : overview->groups)
      for (const auto& one : group.subscriptions)
        if (group.model == message_model::broadcasting) topics.insert(one.topic);
  return topics;
}

} // namespace

std::vector<conflict_findings::finding> find_conflicts(admin& cluster,
                                                       const conflict_scope& scope) {
  const auto masters = features_of_masters(cluster, scope.topic);
  std::map<topic_name, std::size_t> broker_names; // that stay
  for (const auto& master : masters)
    if (drain_target_in(master.settings).empty())
      for (const auto& topic : master.topics)
        ++broker_names[topic.topic];
  std::optional<std::set<topic_name>> broadcast;
  conflict_findings found;
  for (const auto& master : masters) {
    if (!scope.broker.empty() && scope.broker != master.name.value) continue;
    const bool is_draining = !drain_target_in(master.settings).empty();
    feature_use use{.settings = master.settings, .changes_queues = is_draining};
    if (scope.topic.value.empty()) found.add(use, master.name);
    for (const auto& topic : master.topics) {
      use.topic = topic;
      scope.change.apply_to(use.topic);
      use.broker_names = broker_names[topic.topic];
      use.changes_queues = is_draining || use.topic.write_queues != topic.write_queues;
      if (!broadcast && use.changes_queues) broadcast = broadcast_topics_of(cluster);
      use.is_broadcast = broadcast && broadcast->contains(topic.topic);
      found.add(use, master.name);
    }
  }
  return found.all();
}

void warn_of_conflicts(admin& cluster, const conflict_scope& scope) {
  for (const auto& one : find_conflicts(cluster, scope))
    std::fprintf(stderr, "cafmq: %s. %s\n", printable_line(one.what).c_str(), one.remedy.c_str());
}

} // namespace cafmq::program
