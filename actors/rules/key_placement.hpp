#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string_view>
#include <vector>

#include "messages/producing.hpp"
#include "messages/topic.hpp"
#include "messages/topic_route.hpp"

// Which queue a key has (decision 0031). Clients, proxies and brokers all ask here.

namespace cafmq {

/// The message group of a message, or else its lite topic. Empty: it has neither.
std::string_view order_key_in(std::string_view properties);

/// The `java_hash` by which a message's deduplication key gets its home. A message that cancels a
/// timer follows that timer.
std::int32_t home_hash_of(std::string_view properties);

/// The queues over which message groups and lite topics are spread.
inline const std::vector<queue_route>& queues_for_keys(const topic_route& route) {
  return route.layout.empty() ? route.queues : route.layout;
}

/// The rule of RocketMQ's SelectMessageQueueByHash. Pre: `count` is positive.
std::int64_t index_of_key(std::int32_t key_hash, std::int64_t count);

/// Among the writable `queues`, which are sorted by broker. `key_hash`: the key's `java_hash`.
/// Error: no_permission, if none is writable.
caf::expected<message_queue> queue_of_key(const topic_name& topic,
                                          const std::vector<queue_route>& queues,
                                          std::int32_t key_hash);

/// Compaction works within a queue, so each of its keys must stay in one. Error: message_illegal,
/// if the messages do not belong into one queue. Pre: the topic has write queues.
caf::expected<queue_id> queue_of_compacted(const topic_config& topic, const send_batch& batch);

} // namespace cafmq
