#pragma once

#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/names.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// Each broker has it, also Apache's.
inline constexpr std::string_view self_test_topic = "SELF_TEST_TOPIC";

struct broker_config;

// Names that mean something to brokers and tools (RocketMQ: TopicValidator.java).

/// A topic that the broker makes itself; nobody may change or delete it.
bool is_system_topic(const topic_name& topic, const cluster_name& cluster,
                     const broker_name& broker);
bool is_system_topic(const topic_name& topic, const broker_config& config);

/// False for the system topics that only the broker itself writes.
bool is_open_to_clients(const topic_name& topic);

/// The group under whose name tools look at messages (RocketMQ: MixAll.java).
inline constexpr std::string_view tools_group = "TOOLS_CONSUMER";
/// Whether this is the group of tools, or a broker's own. Pulls under it need no group and make
/// none.
bool is_tools_group(const group_name& group);

/// Answers to requests go there.
std::string reply_topic_of(const broker_config& config);
bool is_reply_topic(const topic_name& topic, const broker_config& config);

/// The topics a broker has from its first start on (RocketMQ: TopicConfigManager.java): the key for
/// creating topics by sending, where the configuration allows that; topics named like cluster and
/// broker; and those that later parts of a broker and Apache's tools expect.
std::vector<topic_config> system_topics(const broker_config& config);

} // namespace cafmq
