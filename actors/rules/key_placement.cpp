#include "actors/rules/key_placement.hpp"

#include <algorithm>
#include <cassert>
#include <cstdlib>
#include <optional>

#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/lite.hpp"
#include "messages/message.hpp"

namespace cafmq {

std::string_view order_key_in(std::string_view properties) {
  const auto group = find_property(properties, property::sharding_key);
  return group.empty() ? find_property(properties, lite_topic_property) : group;
}

std::int32_t home_hash_of(std::string_view properties) {
  auto timer = find_property(properties, "TIMER_DEL_UNIQKEY");
  if (timer.empty() || !find_property(properties, property::deduplication_key).empty())
    return java_hash(deduplication_key_in(properties));
  timer.remove_prefix(timer.rfind('+') + 1); // it can begin with its topic
  return java_hash(timer);
}

std::int64_t index_of_key(std::int32_t key_hash, std::int64_t count) {
  assert(count > 0);
  return std::abs(std::int64_t{key_hash}) % count; // -2^31 has no absolute value in 32 bits
}

caf::expected<message_queue> queue_of_key(const topic_name& topic,
                                          const std::vector<queue_route>& queues,
                                          std::int32_t key_hash) {
  const auto writable_in = [](const queue_route& part) {
    return (part.perm & permission::write) != 0 ? std::max(part.write_queues, 0) : 0;
  };
  std::int64_t count = 0;
  for (const auto& part : queues)
    count += writable_in(part);
  if (count == 0)
    return make_error(errc::no_permission,
                      "topic " + topic.value + " has no queue that permits sending");
  auto index = index_of_key(key_hash, count);
  auto part = queues.begin();
  for (; index >= writable_in(*part); ++part)
    index -= writable_in(*part);
  return message_queue{topic, part->broker, {static_cast<std::int32_t>(index)}};
}

caf::expected<queue_id> queue_of_compacted(const topic_config& topic, const send_batch& batch) {
  std::optional<std::int64_t> queue;
  const char* fault = nullptr;
  for_each_record(batch.drafts.span(), [&](const record_view& draft) {
    const auto key = find_property(draft.properties, property::keys);
    const auto index = index_of_key(java_hash(key), topic.write_queues);
    if (queue.value_or(index) != index)
      fault = "the keys of this batch have different queues; send each message by itself";
    if (const auto group = order_key_in(draft.properties); !group.empty() && group != key)
      fault = "a message group must be equal to the key; or use a compacted topic with one queue";
    queue = index;
  });
  if (fault == nullptr) return queue_id{static_cast<std::int32_t>(queue.value_or(0))};
  return make_error(errc::message_illegal, "topic " + topic.topic.value
                                             + " is compacted, so the key selects the queue, and "
                                             + fault);
}

} // namespace cafmq
