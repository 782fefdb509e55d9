#include "runtime/admin/compacted_topic.hpp"

#include "messages/admin/topic_configs.hpp"
#include "messages/compaction.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/client/outbox.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

std::vector<broker_info> masters_with(const cluster_questions& cluster, const topic_name& topic) {
  const auto route = cluster.route(topic);
  std::vector<broker_info> masters;
  for (const auto& part : route.queues) {
    auto master = master_of(route, part.broker);
    if (!master) refuse(master.error());
    masters.push_back(std::move(*master));
  }
  return masters;
}

/// A missing broker may have a newer value. Not every name server tells every user of it.
void refuse_if_incomplete(const cluster_questions& cluster, const topic_name& topic) {
  if (const auto known = cluster.try_name_server<topic_overview>(describe_topics{topic.value}))
    for (const auto& one : known->topics)
      if (!one.missing.empty())
        refuse(errc::broker_not_exist, "broker " + one.missing.front().broker.value + " of topic "
                                         + topic.value + " is missing");
}

std::optional<received_message> value_of_key(const cluster_questions& cluster,
                                             const topic_name& topic, const std::string& key) {
  auto newest = administration::newest_of_key(cluster, topic, key);
  return newest && !newest->is_tombstone ? std::optional{std::move(newest->message)} : std::nullopt;
}

template <class Operation>
auto with_cluster(const std::shared_ptr<client_core>& core, Operation operation)
  -> result<decltype(operation(cluster_questions{core}))> {
  if (client_scope::is_in(client_scope::kind::selector))
    return failure{errc::invalid_parameter, "a compacted topic cannot be used in a queue selector"};
  const visit here;
  try {
    return operation(cluster_questions{core});
  } catch (refused& end) {
    return std::move(end.why);
  }
}

} // namespace

compacted_topic::compacted_topic(const client& client, topic_name topic)
    : core_(client.core()), topic_(std::move(topic)), producer_(client, {}) {}

result<ensured_topic> compacted_topic::create(const topic_alteration& wanted,
                                              const broker_choice& where) {
  return with_cluster(core_, [&](const cluster_questions& cluster) {
    return administration::ensure_topic(cluster, topic_, wanted, where,
                                        administration::cleanup_policy::compaction);
  });
}

result<done> compacted_topic::check(const std::string& key) {
  if (key.empty()) return failure{errc::invalid_parameter, "the key is empty"};
  if (is_checked_) return done{};
  return with_cluster(core_, [this](const cluster_questions& cluster) {
    for (const auto& broker : masters_with(cluster, topic_))
      if (std::ranges::none_of(
            cluster.ask_broker<topic_configs>(broker, get_topic_configs{topic_}).topics,
            is_compacted))
        refuse(errc::invalid_parameter, "topic " + topic_.value + " is not compacted on "
                                          + broker.name.value
                                          + "; see cafmq topic create --compacted");
    is_checked_ = true;
    return done{};
  });
}

result<std::optional<received_message>> compacted_topic::get(const std::string& key) {
  if (const auto checked = check(key); !checked) return checked.error();
  return with_cluster(core_, [&](const cluster_questions& cluster) {
    refuse_if_incomplete(cluster, topic_);
    return value_of_key(cluster, topic_, key);
  });
}

result<send_result> compacted_topic::send(const std::string& key, message what) {
  if (const auto checked = check(key); !checked) return checked.error();
  what.set(property::keys, key);
  return producer_.send(what, std::string_view{key});
}

result<send_result> compacted_topic::put(const std::string& key, std::string value) {
  return send(key, {topic_, std::move(value)});
}

result<send_result> compacted_topic::erase(const std::string& key) {
  return send(key, {topic_, "-", {{tombstone_property, "true"}}});
}

} // namespace cafmq
