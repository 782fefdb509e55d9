#include "actors/broker/dispatch/retry_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "actors/rules/group_rules.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/codec/retry_origin.hpp"
#include "messages/errors.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

namespace {

/// The first failure is waited out on level 3, each other one on the next.
constexpr std::int32_t levels_before_first = 2;

} // namespace

retry_plan plan_retry(const local_return& returned, const group_settings& settings,
                      wall_time_ms now, std::chrono::milliseconds longest) {
  if (returned.is_handover)
    return {retry_topic_of(returned.group), std::max(settings.retry_queues, 1), 0};
  const auto retries_max =
    returned.retries_max >= 0 ? returned.retries_max : settings.retry_times_max;
  if (returned.delay_level < 0 || returned.failures > retries_max || settings.retry_queues <= 0)
    return {dead_letter_topic_of(returned.group), 1, 0};
  if (const auto delay = retry_delay(settings.retries, std::max(returned.failures, 1) - 1);
      delay && returned.delay_level == 0 && returned.failures > 0)
    return {retry_topic_of(returned.group), settings.retry_queues, 0,
            now + std::max<std::int64_t>(std::min(*delay, longest).count(), 1)};
  retry_plan plan{retry_topic_of(returned.group), settings.retry_queues,
                  returned.delay_level > 0 ? returned.delay_level
                                           : levels_before_first + std::max(returned.failures, 1)};
  if (returned.unless_since)
    for (const auto dead_letters = dead_letter_topic_of(returned.group);
         const auto& one : settings.observed.resets)
      if (one.topic == dead_letters) plan.dead_letters_reset_at = one.at;
  return plan;
}

namespace {

/// The properties of the message, with where it came from.
std::string properties_of(const record_view& message, const retry_plan& plan, bool is_by_operator) {
  // Authorization relies on the origin, so one that a producer has passed on does not count.
  const bool was_returned = has_trusted_origin(message.topic);
  bool has_topic = false, has_id = false;
  auto block = properties_without(message.properties, [&](std::string_view name) {
    if (name == property::retry_topic && !was_returned) return true;
    has_topic |= name == property::retry_topic;
    has_id |= name == property::origin_id;
    return name == property::delay || name == resent_from_property
           || name.starts_with(property::timer_prefix);
  });
  if (!has_topic) append_property(block, property::retry_topic, message.topic);
  if (!has_id)
    append_property(block, property::origin_id,
                    offset_message_id(message.store_host, message.position));
  if (plan.delay_level > 0)
    append_property(block, property::delay, std::to_string(plan.delay_level));
  if (is_by_operator)
    append_property(block, resent_from_property,
                    std::to_string(message.position.value) + "-"
                      + std::to_string(plan.dead_letters_reset_at));
  return block;
}

caf::expected<std::vector<std::uint8_t>> draft_of(record_view message, const local_return& returned,
                                                  const retry_plan& plan) {
  const auto properties = properties_of(message, plan, returned.unless_since.has_value());
  message.reconsume_times = returned.failures;
  message.sys_flag &= ~sys_flag::transaction_mask; // what was committed is a message like others
  message.prepared_transaction_offset = 0;
  if (plan.delay_level > 0 || plan.due > 0) {
    const queue_id queue{
      static_cast<std::int32_t>(message.offset.value % std::max(plan.queues, 1))}; // spreads them
    message.topic = plan.topic.value;
    message.properties = properties;
    return put_off(message, queue, plan.due);
  }
  // Without room for its origin, it is a dead letter as it is. Else it would block its consumer.
  std::vector<std::uint8_t> draft;
  encode_copy(draft, message, plan.topic.value,
              properties.size() > properties_bytes_max
                ? properties_without(message.properties, is_spent)
                : properties);
  return draft;
}

} // namespace

caf::expected<std::vector<local_send>> retry_batches(const local_return& returned,
                                                     const retry_plan& plan,
                                                     const delay_levels& levels,
                                                     std::size_t bytes_max) {
  std::vector<local_send> batches;
  std::vector<std::uint8_t> drafts;
  std::int32_t count = 0;
  const auto close = [&] {
    local_send batch;
    batch.producer_group = returned.group;
    batch.topic = plan.delay_level > 0 ? topic_name{std::string{schedule_topic}} : plan.topic;
    if (plan.due > 0) batch.topic.value = timer_topic;
    batch.queue.value = plan.delay_level > 0 ? levels.capped(plan.delay_level) - 1 : 0;
    batch.count = std::exchange(count, 0);
    batch.drafts = byte_block{std::exchange(drafts, {})};
    batch.repeated = batch.lists_messages = returned.unless_since.has_value();
    batch.not_before = returned.unless_since.value_or(log_position{});
    batches.push_back(std::move(batch));
  };
  for (auto rest = returned.records.span(); !rest.empty();) {
    const auto checked = check_record(rest);
    if (checked.kind != record_kind::valid)
      return make_error(errc::message_illegal,
                        "group " + returned.group.value + " returned an invalid message for retry");
    auto draft = draft_of(checked.record, returned, plan);
    if (!draft) return std::move(draft.error());
    if (count > 0 && drafts.size() + draft->size() > bytes_max) close();
    append_bytes(drafts, *draft);
    ++count;
    rest = rest.subspan(static_cast<std::size_t>(checked.size));
  }
  if (count == 0)
    return make_error(errc::message_illegal,
                      "group " + returned.group.value + " returned no message for retry");
  close();
  return batches;
}

} // namespace cafmq
