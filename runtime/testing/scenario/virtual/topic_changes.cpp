#include "runtime/testing/scenario/virtual/topic_changes.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "messages/admin.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/compaction.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/cluster/cluster_setup.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// A change is answered when the slaves know of it, too, or are given up.
constexpr auto change_limit = 3s;

/// Time stops at the answer: what happens then belongs to the topic as it is now.
template <class Reply, class Request>
caf::expected<Reply> answer_to(simulation::deterministic_system& system,
                               const broker_handle& broker, Request request) {
  const auto answer = system.request<Reply>(broker, std::move(request));
  system.advance_until([&] { return answer.done(); }, change_limit);
  return answer.get();
}

} // namespace

caf::error unless_in_effect(const caf::error& why) {
  return code_of(why) == errc::outcome_unknown ? caf::error{} : why;
}

caf::error topic_changes::set_queues(const std::string& broker, topic_config config) {
  const auto master = master_of_(broker);
  if (master.empty()) return make_error(errc::broker_not_exist, broker + " has no master");
  auto done = answer_to<topic_changed>(cluster_.system, cluster_.broker(master),
                                       update_topic{std::move(config), false});
  return done ? caf::error{} : unless_in_effect(done.error());
}

caf::error topic_changes::put(const std::string& topic, std::int32_t queues,
                              const std::string& broker, reach how) {
  topic_config config;
  config.topic = {topic};
  config.read_queues = config.write_queues = queues;
  if (auto type = type_of_topic(story_, topic); !type.empty())
    config.attributes[message_type_attribute] = std::move(type);
  if (is_compacted(story_, topic)) config.attributes[cleanup_policy_attribute] = compaction_policy;
  const auto role = std::ranges::find(story_.topics, topic, &topic_role::name);
  if (role != story_.topics.end()) add_attributes(*role, config);
  if (role != story_.topics.end() && role->is_static) {
    config.attributes[static_mapping_attribute] = static_mapping_of(story_, *role, queues, broker);
    how = reach::broker;
  }
  if (how == reach::cluster) config.attributes[whole_cluster_attribute] = "true";
  return set_queues(broker, std::move(config));
}

caf::error topic_changes::carry_out(const step& what, const std::vector<std::string>& brokers) {
  assert(!what.topic.empty());
  for (const auto& broker : brokers) {
    const auto master = master_of_(broker);
    if (master.empty()) continue;
    const auto handle = cluster_.broker(master);
    if (what.what == deed::delete_topic) {
      auto done = answer_to<topic_deleted>(cluster_.system, handle, delete_topic{{what.topic}});
      if (!done && code_of(done.error()) != errc::topic_not_exist && unless_in_effect(done.error()))
        return done.error();
      continue;
    }
    const auto known = cluster_.system.ask<topic_configs>(handle, get_topic_configs{{what.topic}});
    auto config = known && !known->topics.empty() ? known->topics.front() : topic_config{};
    if (config.topic.value.empty()) {
      if (auto problem = put(what.topic, what.queues, broker, reach::cluster)) return problem;
    } else if (config.read_queues <= what.queues) { // a send has created it
      config.read_queues = config.write_queues = what.queues;
      if (auto problem = set_queues(broker, std::move(config))) return problem;
    }
  }
  return {};
}

} // namespace cafmq::scenario
