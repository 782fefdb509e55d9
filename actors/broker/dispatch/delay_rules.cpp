#include "actors/broker/dispatch/delay_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "messages/append_bytes.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/duration_text.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"
#include "messages/storing.hpp"

namespace cafmq {

namespace {

/// The index of a level, or `timer_level`; nullopt: the message is not to wait.
std::optional<std::int32_t> waiting_level_of(const delivery_wish& wish, const delay_levels& levels,
                                             wall_time_ms now) {
  if (wish.level > 0) return levels.capped(wish.level) - 1;
  return wish.due > now ? std::optional{timer_level} : std::nullopt;
}

caf::error check_longest_delay(const local_send& batch, wall_time_ms delay,
                               const store_config& store) {
  const std::chrono::milliseconds longest = store.timer_max_delay;
  if (delay <= longest.count()) return {};
  return make_error(error_reason::delay_too_long,
                    "a message for topic " + batch.topic.value + " is to be delivered in "
                      + duration_text(delay) + "; the limit is " + duration_text(longest.count())
                      + " (timerMaxDelaySec)");
}

caf::error mixed_delays(const local_send& batch) {
  return make_error(errc::message_illegal, "the messages of a batch for topic " + batch.topic.value
                                             + " have different delays; send them separately");
}

/// The drafts of `batch` for the queue of `level`.
caf::expected<byte_block::bytes> waiting_drafts(const local_send& batch, std::int32_t level,
                                                const delay_levels& levels,
                                                const store_config& store, wall_time_ms now,
                                                wall_time_ms skipped) {
  byte_block::bytes result;
  std::int64_t growth = 0;
  for (auto rest = batch.drafts.span(); !rest.empty();) {
    const auto checked = check_record(rest);
    if (checked.kind != record_kind::valid || checked.record.topic != batch.topic.value)
      return make_error(errc::message_illegal,
                        "a batch for topic " + batch.topic.value + " contains an invalid message");
    if (auto refused = check_delay(batch.topic.value, checked.record.properties)) return refused;
    const auto wish = wish_of(checked.record.properties, now);
    if (waiting_level_of(wish, levels, now) != level) return mixed_delays(batch);
    if (auto refused = check_longest_delay(batch, wish.due - now, store)) return refused;
    const auto due = level == timer_level ? wish.due + skipped : wish.due;
    if (auto recall = level == timer_level ? recall_in(checked.record, due) : std::nullopt) {
      if (batch.count == 1) return std::move(*recall);
      return make_error(errc::message_illegal, "a message for topic " + batch.topic.value
                                                 + " cancels a timer (TIMER_DEL_UNIQKEY); send it "
                                                   "alone, not in a batch");
    }
    auto waiting = put_off(checked.record, batch.queue, due);
    if (!waiting) return std::move(waiting.error());
    if (result.empty()) {
      growth = std::ssize(*waiting) - checked.size;
      result = std::move(*waiting);
      result.reserve(batch.drafts.size()
                     + static_cast<std::size_t>(std::max<std::int64_t>(growth, 0) * batch.count));
    } else {
      if (std::ssize(*waiting) - checked.size != growth) return mixed_delays(batch);
      append_bytes(result, *waiting);
    }
    rest = rest.subspan(static_cast<std::size_t>(checked.size));
  }
  return result;
}

} // namespace

caf::expected<std::optional<std::int32_t>> put_off_delayed(local_send& batch,
                                                           const delay_levels& levels,
                                                           const store_config& store,
                                                           wall_time_ms now, wall_time_ms skipped) {
  using level_index = std::optional<std::int32_t>;
  const auto first = check_record(batch.drafts.span());
  if (first.kind != record_kind::valid) return level_index{};
  const auto wish = wish_of(first.record.properties, now);
  if (wish.level == 0 && wish.due == 0) return level_index{};
  const auto level = waiting_level_of(wish, levels, now);
  if (!level) {
    if (batch.count > 1) return mixed_delays(batch);
    if (auto refused = check_delay(batch.topic.value, first.record.properties)) return refused;
    batch.drafts = byte_block{at_once(first.record)};
    return level_index{};
  }
  auto waiting = waiting_drafts(batch, *level, levels, store, now, skipped);
  if (!waiting) return std::move(waiting.error());
  batch.topic.value = *level == timer_level ? timer_topic : schedule_topic;
  batch.queue.value = std::max(*level, 0);
  batch.drafts = byte_block{std::move(*waiting)};
  return level_index{*level};
}

std::optional<record_view> find_waiting(const found_messages& found, std::string_view unique_key,
                                        wall_time_ms now, const topic_name& topic) {
  // A timer that drains have moved away and back waits in its last record.
  const auto order_of = [](const record_view& one) {
    return std::pair{timer_code(one.properties), one.position};
  };
  std::optional<record_view> result;
  for_each_record(found.records.span(), [&](const record_view& record) {
    // A retry has the id of its message, which was delivered.
    const topic_name own{own_topic_of(record.properties)};
    if (topic.value.empty() ? is_retry_topic(own) : own != topic) return;
    const auto due = timer_code(record.properties);
    if (due > now && find_property(record.properties, property::unique_key) == unique_key
        && (!result || order_of(record) > order_of(*result)))
      result = record;
  });
  return result;
}

} // namespace cafmq
