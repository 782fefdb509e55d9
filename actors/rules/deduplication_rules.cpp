#include "actors/rules/deduplication_rules.hpp"

#include "actors/rules/name_rules.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"
#include "messages/storing.hpp"

namespace cafmq {

caf::error check_deduplication(const topic_config& topic) {
  const auto refuse = [&](const std::string& why) {
    return make_error(errc::invalid_parameter, "topic " + topic.topic.value + ": " + why);
  };
  const auto text = topic.attributes.find(deduplication_attribute);
  if (text == topic.attributes.end()) return {};
  if (!parse_deduplication_window(text->second))
    return refuse("deduplication.window is '" + text->second
                  + "', but must be a time from 1s to 72h, such as 90s, 10m or 1h");
  if (is_retry_topic(topic.topic) || is_dead_letter_topic(topic.topic))
    return refuse("retries and dead letters are not deduplicated, because they keep the key of "
                  "their message; deduplicate the topics that the group consumes");
  if (is_system_topic(topic.topic, {}, {})) return refuse("a system topic cannot deduplicate");
  if (topic.attributes.contains(static_mapping_attribute))
    return refuse("a static topic cannot deduplicate, because its senders choose the broker; use "
                  "an ordinary topic with message groups");
  return {};
}

} // namespace cafmq
