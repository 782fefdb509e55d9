#include "actors/gateway/send_preparation.hpp"

#include <algorithm>
#include <utility>

#include "actors/gateway/broker_properties.hpp"
#include "actors/gateway/receipt_handle.hpp"
#include "actors/rules/key_placement.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/property_limit.hpp"
#include "messages/admin/recall.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/recall_handle.hpp"
#include "messages/errors.hpp"
#include "messages/lite.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::string_view half_mark = "TRAN_MSG";

/// What the properties of a message ask for.
struct send_options {
  std::string_view unique_key;

  bool is_half = false;
  bool wait_store = true;
  bool has_priority = false;
  bool names_delay = false;
  bool names_order_key = false;
  /// Replies go to the cluster of their request. And by it, a received message tells that
  /// RocketMQ's client has set its properties for delays and transactions, which therefore stay
  /// visible.
  bool needs_cluster = false;
  std::string_view light_queues;

  void note(std::string_view name, std::string_view value) {
    needs_cluster |=
      name == property::reply_to_client || name == property::correlation_id || is_spent(name);
    if (name == property::unique_key)
      unique_key = value;
    else if (name == property::wait)
      wait_store = value != "false";
    else if (name == half_mark)
      is_half = value == "true";
    else if (name == light_names_property)
      light_queues = value;
    else if (name == property::priority)
      has_priority = true;
    else if (name == property::delay || name.starts_with(property::timer_prefix))
      names_delay = true;
    else if (name == property::sharding_key || name == lite_topic_property)
      names_order_key = true;
  }
};

send_options send_options_of(std::string_view properties) {
  send_options result;
  for_each_property(properties, [&](auto name, auto value) { result.note(name, value); });
  return result;
}

/// What all messages of a request have in common.
struct envelope {
  draft common;
  const session_facts& facts;
  unique_key_source& keys;
  wall_time_ms now;
  bool is_batch = false;
  bool is_key_copy = false;
  std::string properties{};     ///< of the current message; its memory serves them all
  std::string_view order_key{}; ///< of the first message
  bool has_several_order_keys = false;
};

/// Whether only a broker may set it. A client that forwards a message has it by mistake.
bool is_reserved(std::string_view name, const envelope& from) {
  if (name == key_origin_property) return !from.is_key_copy;
  return name == receipt_property || name == property::cluster || name == region_property
         || name == trace_property || name == moved_from_property || name == "__CRC32#"
         || name == "REAL_TOPIC" || name == "REAL_QID";
}

/// Appends the draft of one message, with what a broker adds to its properties.
caf::error add_message(envelope& from, const decoded_message& one, translated_send& result) {
  const auto& [body, own, flag, born] = one;
  send_options wanted;
  std::size_t kept_bytes = 0;
  for_each_property(own, [&](std::string_view name, std::string_view value) {
    wanted.note(name, value);
    if (!is_reserved(name, from)) kept_bytes += property_size(name, value);
  });
  result.is_plain = result.is_plain && !wanted.has_priority && !wanted.is_half;
  if (auto why = wanted.names_delay ? check_delay(from.common.topic, own) : caf::error{})
    return why;
  if (const auto delay = wanted.names_delay ? delay_class_of(own, from.now) : not_delayed;
      delay != not_delayed)
    std::get<local_send>(result.letter).delay = delay;
  const auto order_key = wanted.names_order_key ? order_key_in(own) : std::string_view{};
  if (result.drafts.empty()) from.order_key = order_key;
  from.has_several_order_keys |= order_key != from.order_key;
  auto& properties = from.properties;
  if (kept_bytes == own.size() && own.ends_with(property_end))
    properties = own;
  else
    properties =
      properties_without(own, [&](std::string_view name) { return is_reserved(name, from); });
  const auto new_key = wanted.unique_key.empty() ? from.keys.next(from.now) : std::string{};
  if (!new_key.empty()) append_property(properties, property::unique_key, new_key);
  if (names_light_queue(wanted.light_queues)) {
    result.names_light_queues = true;
    result.is_plain = false; // the store changes its size
    if (from.is_batch) reserve_light_offsets(properties);
  }
  if (wanted.needs_cluster) append_property(properties, property::cluster, from.facts.cluster);
  if (auto why = check_sent_properties(from.common.topic, properties.size())) return why;
  if (born < 0) return make_error(errc::message_illegal, "a message has a born time before 1970");
  auto message = from.common;
  message.flag = flag;
  if (born != 0) message.born_timestamp = born;
  message.body = body;
  message.properties = properties;
  if (result.drafts.empty())
    result.sent.unique_key = new_key.empty() ? wanted.unique_key : new_key;
  else
    result.sent.starts.push_back(static_cast<std::int64_t>(result.drafts.size()));
  encode_draft(result.drafts, message);
  return {};
}

/// Delayed and transactional messages have no order, and their handles name the broker.
caf::error note_order_key(const envelope& all, local_send& batch) {
  if (all.has_several_order_keys)
    return make_error(errc::message_illegal,
                      "all messages of a batch need the same message group (__SHARDINGKEY) or lite "
                      "topic; send a batch for each");
  if (!all.order_key.empty() && !batch.half && batch.delay == not_delayed)
    batch.key_hash = java_hash(all.order_key);
  return {};
}

/// Whether a consumer passes on, with a plain send, a message whose transaction was committed long
/// ago. A transactional send overwrites PGROUP with its own group.
bool is_forwarded_commit(const decoded_send& request, wall_time_ms now) {
  const auto properties = request.message.properties;
  if (request.reconsume_times > 0 && wish_of(properties, now).level > 0) return true;
  const auto group = find_property(properties, "PGROUP");
  const bool was_received = !find_property(properties, "MIN_OFFSET").empty()
                            || !find_property(properties, "CONSUME_START_TIME").empty();
  return was_received && !group.empty() && group != request.producer_group;
}

/// The broker counts how often the group has failed with it, and decides where it goes.
return_messages returned_by(const topic_name& retry_topic, std::string_view properties,
                            std::int64_t failures, std::int64_t failures_max) {
  return_messages letter;
  letter.group.value = retry_topic.value.substr(retry_topic_prefix.size());
  letter.failures = static_cast<std::int32_t>(failures);
  letter.retries_max = static_cast<std::int32_t>(failures_max);
  if (const auto level = find_property(properties, property::delay); !level.empty())
    letter.delay_level = static_cast<std::int32_t>(positive_number(level));
  return letter;
}

} // namespace

caf::expected<translated_send> prepare_send(const decoded_send& request, const session_facts& facts,
                                            unique_key_source& keys, wall_time_ms now) {
  envelope all{
    {}, facts, keys, now, !request.batch.empty(), request.producer_group == key_copy_group};
  all.common.topic = request.topic;
  all.common.sys_flag = request.sys_flag & ~sys_flag::transaction_mask;
  all.common.born_timestamp = request.born_timestamp;
  all.common.born_address = facts.client_address;
  all.common.born_port = facts.client_port;
  all.common.reconsume_times = request.reconsume_times;

  constexpr std::size_t usual_properties_bytes = 256;
  all.properties.reserve(usual_properties_bytes);

  const auto properties = request.message.properties;
  translated_send result;
  result.sent.starts.reserve(request.batch.size());
  result.sent.queue = request.queue;
  result.sent.born_timestamp = request.born_timestamp;
  result.sent.topic_hash = std::hash<std::string_view>{}(request.topic);
  result.is_plain = true;
  result.drafts.reserve(request.message.body.size() + properties.size()
                        + (request.topic.size() + 160) * (request.batch.size() + 2));
  const bool is_batch = !request.batch.empty();
  for (const auto& one : is_batch ? std::span{request.batch} : std::span{&request.message, 1})
    if (auto refused = add_message(all, one, result)) return refused;

  auto& batch = std::get<local_send>(result.letter);
  batch.topic.value = request.topic;
  if (is_retry_topic(batch.topic) && !is_batch) {
    result.letter =
      returned_by(batch.topic, properties, request.reconsume_times, request.retries_max);
    result.is_plain = false;
    return result;
  }
  if (batch.delay != not_delayed && !result.sent.starts.empty()) {
    if (!request.may_delay_batch) // the response has room for one recall handle
      return make_error(errc::not_supported,
                        "a batch cannot contain delayed messages; send each in "
                        "a request of its own");
    const auto growth = record_growth(result.drafts, request.queue, now);
    for (std::int64_t before = 0; auto& start : result.sent.starts)
      start += ++before * growth;
    result.is_plain = false;
  }
  if (batch.delay == already_due) result.is_plain = false;
  result.sent.has_timers = batch.delay == timer_class;
  if (batch.delay == timer_class && !is_batch)
    result.sent.recall_handle = encode_recall_handle(
      {batch.topic, {facts.broker}, wish_of(properties, now).due, result.sent.unique_key});
  const auto wanted = send_options_of(properties);
  batch.producer_group.value = request.producer_group;
  batch.queue = request.queue;
  batch.count = static_cast<std::int32_t>(result.sent.starts.size()) + 1;
  batch.wait_store = wanted.wait_store;
  batch.any_type = request.any_type;
  batch.half = wanted.is_half && !is_forwarded_commit(request, now);
  if (batch.half) // their records will grow, so a decision names the position of the batch
    std::ranges::fill(result.sent.starts, 0);
  result.is_plain = result.is_plain && !wanted.is_half; // the header of a batch may say so, too
  if (auto refused = request.may_move ? note_order_key(all, batch) : caf::error{}) return refused;
  return result;
}

std::string recall_handle_of(const sent_messages& sent, const send_receipt& receipt,
                             const session_facts& facts) {
  if (receipt.messages.empty() || sent.recall_handle.empty()) return sent.recall_handle;
  const auto& first = receipt.messages.front();
  if (first.due == 0) return {};
  auto timer = decode_recall_handle(sent.recall_handle);
  if (!timer) return {};
  timer->broker.value = first.broker.value.empty() ? facts.broker : first.broker.value;
  timer->due = first.due;
  if (!first.first_id.empty()) timer->unique_key = first.first_id;
  return encode_recall_handle(*timer);
}

caf::expected<recall_message> prepare_recall(std::string_view topic, std::string_view handle,
                                             const session_facts& facts) {
  const auto timer = decode_recall_handle(handle);
  if (!timer || timer->topic.value != topic || timer->broker.value != facts.broker)
    return make_error(errc::invalid_parameter, "the handle does not belong to a message of topic "
                                                 + std::string{topic} + " on broker "
                                                 + facts.broker);
  return recall_message{timer->unique_key, timer->topic, timer->due};
}

} // namespace cafmq::gateway
