#include "actors/rules/same_write.hpp"

#include <string>
#include <string_view>

#include "actors/rules/name_rules.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"

namespace cafmq {

bool is_same_write(const record_view& stored, const record_view& sent) {
  const auto agree = [&](std::string_view name) {
    return find_property(stored.properties, name) == find_property(sent.properties, name);
  };
  if (planted(bug::store_repeated_send)) return false;
  if (planted(bug::deduplicate_by_id)) return agree(property::unique_key);
  if (!find_property(sent.properties, moved_from_property).empty() && !agree(moved_from_property))
    return false;
  if (const auto one = release_origin(stored.properties), other = release_origin(sent.properties);
      !one.empty() && !other.empty() && one != other)
    return false;
  return stored.born_timestamp == sent.born_timestamp && stored.flag == sent.flag
         && stored.reconsume_times == sent.reconsume_times && agree(property::unique_key)
         && agree(property::tags) && agree(property::keys) && stored.body == sent.body
         && (is_open_to_clients({std::string{sent.topic}}) // else it waits for its own topic
             || own_topic_of(stored.properties) == own_topic_of(sent.properties));
}

} // namespace cafmq
