#include "actors/rules/same_write.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "actors/rules/name_rules.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/repeat_records.hpp"

namespace cafmq {

namespace {

/// Without what an attempt or a broker adds.
property_map application_properties(const record_view& record) {
  constexpr std::array<std::string_view, 8> added{"BORN_TIMESTAMP",
                                                  "REAL_TOPIC",
                                                  "REAL_QID",
                                                  "TIMER_OUT_MS",
                                                  "TRANSACTION_CHECK_TIMES",
                                                  "TRAN_PREPARED_QUEUE_OFFSET",
                                                  "INNER_MULTI_QUEUE_OFFSET",
                                                  "TRACE_CONTEXT"};
  property_map result;
  for_each_property(record.properties, [&](std::string_view name, std::string_view value) {
    if (std::ranges::count(added, name) == 0 && name != property::traceparent)
      result.emplace(name == past_delivery_property ? property::deliver_at : name, value);
  });
  return result;
}

} // namespace

bool is_same_write(const record_view& stored, const record_view& sent) {
  const auto agree = [&](std::string_view name) {
    return find_property(stored.properties, name) == find_property(sent.properties, name);
  };
  if (planted(bug::store_repeated_send)) return false;
  if (planted(bug::deduplicate_by_id)) return agree(property::unique_key);
  for (const std::string_view source : {moved_from_property, resent_from_property})
    if (!find_property(sent.properties, source).empty() && !agree(source)) return false;
  if (const auto one = release_origin(stored.properties), other = release_origin(sent.properties);
      !one.empty() && !other.empty() && one != other)
    return false;
  return stored.born_timestamp == sent.born_timestamp && stored.flag == sent.flag
         && stored.reconsume_times == sent.reconsume_times && agree(property::unique_key)
         && agree(property::tags) && agree(property::keys) && stored.body == sent.body
         && (is_open_to_clients({std::string{sent.topic}}) // else it waits for its own topic
             || own_topic_of(stored.properties) == own_topic_of(sent.properties));
}

bool is_same_sdk_send(const record_view& stored, const record_view& sent) {
  return sent_topic_of(stored) == sent_topic_of(sent) && stored.body == sent.body
         && application_properties(stored) == application_properties(sent);
}

} // namespace cafmq
