#include "actors/broker/dispatch/delay_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/duration_text.hpp"

namespace cafmq {

caf::expected<std::optional<std::int32_t>> put_off_delayed(send_batch& batch,
                                                           const delay_levels& levels,
                                                           const store_config& store,
                                                           wall_time_ms now) {
  using level_index = std::optional<std::int32_t>;
  if (batch.count != 1) return level_index{};
  const auto checked = check_record(batch.drafts.span());
  if (checked.kind != record_kind::valid) return level_index{};
  const auto wish = wish_of(checked.record.properties, now);
  if (wish.level == 0 && wish.due == 0) return level_index{};
  if (wish.level == 0 && wish.due <= now) {
    batch.drafts = byte_block{at_once(checked.record)};
    return level_index{};
  }
  const std::chrono::milliseconds longest = store.timer_max_delay;
  if (wish.due - now > longest.count())
    return make_error(errc::message_illegal,
                      "a message for topic " + batch.topic.value + " is to be delivered in "
                        + duration_text(wish.due - now) + "; the limit is "
                        + duration_text(longest.count()) + " (timerMaxDelaySec)");
  auto waiting = put_off(checked.record, batch.queue, wish.due);
  if (!waiting) return std::move(waiting.error());
  const auto level = wish.level > 0 ? levels.capped(wish.level) - 1 : timer_level;
  batch.topic.value = wish.level > 0 ? schedule_topic : timer_topic;
  batch.queue.value = std::max(level, 0);
  batch.drafts = byte_block{std::move(*waiting)};
  return level_index{level};
}

std::optional<record_view> find_waiting(const found_messages& found, std::string_view unique_key,
                                        wall_time_ms now, const topic_name& topic) {
  std::optional<record_view> result;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (!topic.value.empty() && own_topic_of(record.properties) != topic.value) return;
    const auto due = timer_code(record.properties);
    if (due > now && find_property(record.properties, property::unique_key) == unique_key
        && (!result || due > timer_code(result->properties)))
      result = record;
  });
  return result;
}

} // namespace cafmq
