#include "actors/gateway/remoting/send_translation.hpp"

#include <array>
#include <utility>

#include "messages/codec/base64.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;

/// The header has long names in requests 10 and 324, and single letters in the others.
struct field_names {
  std::string_view group, topic, queue, sys_flag, born, flag, properties, failures, failures_max,
    batch;
};
constexpr field_names long_names{"producerGroup",     "topic", "queueId",    "sysFlag",
                                 "bornTimestamp",     "flag",  "properties", "reconsumeTimes",
                                 "maxReconsumeTimes", "batch"};
constexpr field_names short_names{"a", "b", "e", "f", "g", "h", "i", "j", "l", "m"};

constexpr std::string_view half_mark = "TRAN_MSG";
constexpr std::string_view pop_receipt = "POP_CK"; // of an earlier life of the message
constexpr std::string_view region_name = "MSG_REGION";
constexpr std::string_view region = "DefaultRegion";
constexpr std::string_view trace_switch = "TRACE_ON";

caf::error illegal_batch(const char* why) {
  return make_error(errc::message_illegal, std::string{"the batch cannot be read: "} + why);
}

/// What the properties of a message ask for.
struct wishes {
  std::string_view unique_key;
  bool is_request = false; ///< its sender waits for a reply
  bool is_half = false;
  bool wait_store = true;
  bool is_special = false; ///< the broker looks at each of these
};

wishes wishes_of(std::string_view properties) {
  wishes result;
  for_each_property(properties, [&](std::string_view name, std::string_view value) {
    if (name == property::unique_key)
      result.unique_key = value;
    else if (name == property::wait)
      result.wait_store = value != "false";
    else if (name == half_mark)
      result.is_half = value == "true";
    else if (name == property::reply_to_client)
      result.is_request = true;
    else if (name == property::delay || name == property::priority
             || name.starts_with(property::timer_prefix))
      result.is_special = true;
  });
  return result;
}

/// What all messages of a request have in common.
struct envelope {
  draft common;
  const session_facts& facts;
  unique_key_source& keys;
  wall_time_ms now;
};

/// Appends the draft of one message, with what a broker adds to its properties.
caf::error add_message(const envelope& from, std::string_view body, std::string_view own,
                       std::int32_t flag, translated_send& result) {
  const auto wanted = wishes_of(own);
  result.is_plain = result.is_plain && !wanted.is_special && !wanted.is_half;
  auto properties = properties_without(own, [](std::string_view name) {
    return name == pop_receipt || name == property::cluster || name == region_name
           || name == trace_switch;
  });
  std::string key{wanted.unique_key};
  if (key.empty()) {
    key = from.keys.next(from.now);
    append_property(properties, property::unique_key, key);
  }
  if (wanted.is_request) append_property(properties, property::cluster, from.facts.cluster);
  // Consumers trace what they do with a message only where both are.
  append_property(properties, region_name, region);
  append_property(properties, trace_switch, "true");
  if (properties.size() > properties_bytes_max)
    return make_error(errc::message_illegal,
                      "the properties of the message take " + std::to_string(properties.size())
                        + " bytes; the limit is " + std::to_string(properties_bytes_max));
  auto message = from.common;
  message.flag = flag;
  message.body = body;
  message.properties = properties;
  if (result.drafts.empty())
    result.sent.unique_key = std::move(key);
  else
    result.sent.starts.push_back(static_cast<std::int64_t>(result.drafts.size()));
  encode_draft(result.drafts, message);
  return {};
}

/// Takes the parts of a batch from its front: size, magic, CRC, flag, body, properties.
caf::error add_batch(const envelope& from, std::string_view body, translated_send& result) {
  constexpr std::size_t fixed = 20;
  while (!body.empty()) {
    if (body.size() < fixed) return illegal_batch("it ends within a message");
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(body.data());
    const auto size = load_big_endian<std::uint32_t>(bytes);
    const auto flag = load_big_endian<std::int32_t>(bytes + 12);
    const std::size_t body_size = load_big_endian<std::uint32_t>(bytes + 16);
    if (size > body.size() || fixed + body_size + 2 > size)
      return illegal_batch("the lengths in it contradict each other");
    const std::size_t properties_size = load_big_endian<std::uint16_t>(bytes + fixed + body_size);
    if (fixed + body_size + 2 + properties_size != size)
      return illegal_batch("the lengths in it contradict each other");
    const auto content = body.substr(fixed, body_size);
    const auto own = body.substr(fixed + body_size + 2, properties_size);
    if (auto refused = add_message(from, content, own, flag, result)) return refused;
    body.remove_prefix(size);
  }
  return result.drafts.empty() ? illegal_batch("it is empty") : caf::error{};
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

caf::expected<translated_send> read_send(const remoting::command& request,
                                         const session_facts& facts, unique_key_source& keys,
                                         wall_time_ms now) {
  const auto code = static_cast<request_code>(request.code);
  const bool is_long = code == request_code::send_message || code == request_code::send_reply;
  const auto& names = is_long ? long_names : short_names;
  remoting::request_fields fields{request};
  send_batch batch;
  batch.producer_group.value = fields.text(names.group);
  batch.topic.value = fields.text(names.topic);
  batch.queue.value = fields.small_number(names.queue);
  const auto properties = fields.text_or(names.properties, {});
  const auto failures = fields.number_or(names.failures, 0);
  const auto failures_max = fields.number_or(names.failures_max, -1);
  envelope common{{}, facts, keys, now};
  common.common.topic = batch.topic.value;
  common.common.sys_flag = fields.small_number(names.sys_flag) & ~sys_flag::transaction_mask;
  common.common.born_timestamp = fields.number(names.born);
  common.common.born_address = facts.client_address;
  common.common.born_port = facts.client_port;
  common.common.reconsume_times = static_cast<std::int32_t>(failures);
  const auto flag = fields.small_number(names.flag);
  if (fields.problem()) return fields.problem();

  translated_send result;
  result.sent.queue = batch.queue;
  result.is_plain = code != request_code::send_reply && code != request_code::send_reply_v2;
  result.drafts.reserve(request.body.size() + properties.size() + 256);
  const bool is_batch = fields.is_true(names.batch);
  auto refused = is_batch ? add_batch(common, request.body, result)
                          : add_message(common, request.body, properties, flag, result);
  if (refused) return refused;
  if (is_retry_topic(batch.topic) && !is_batch) {
    result.letter = returned_by(batch.topic, properties, failures, failures_max);
    result.is_plain = false;
    return result;
  }
  if (!result.is_plain)
    if (const auto wish = wish_of(properties, now); wish.level == 0 && wish.due > 0)
      result.sent.recall_handle =
        base64_url("v1 " + batch.topic.value + " " + facts.broker + " " + std::to_string(wish.due)
                   + " " + result.sent.unique_key);
  const auto wanted = wishes_of(properties);
  batch.count = static_cast<std::int32_t>(result.sent.starts.size()) + 1;
  batch.wait_store = wanted.wait_store;
  batch.any_type = true;
  batch.half = wanted.is_half;
  result.is_plain = result.is_plain && !wanted.is_half; // the header of a batch may say so, too
  result.letter = std::move(batch);
  return result;
}

remoting::answer answer_of(const send_receipt& receipt, sent_messages sent,
                           const session_facts& facts) {
  const auto id_at = [&](std::int64_t start) {
    return offset_message_id(facts.broker_address, facts.broker_port,
                             receipt.first_position + start);
  };
  auto ids = id_at(0);
  for (const auto start : sent.starts)
    ids.append(1, ',').append(id_at(start));
  const auto queue = receipt.queue.value < 0 ? sent.queue : receipt.queue;
  remoting::answer result{remoting::code_of(receipt.status)};
  constexpr std::size_t fields = 7;
  result.fields.reserve(fields); // a list in braces would be copied, and this runs for each message
  result.fields.emplace_back("msgId", std::move(ids));
  result.fields.emplace_back("queueId", std::to_string(std::max(queue.value, 0)));
  result.fields.emplace_back("queueOffset", std::to_string(receipt.first_offset.value));
  result.fields.emplace_back("transactionId", std::move(sent.unique_key));
  result.fields.emplace_back(region_name, region);
  result.fields.emplace_back(trace_switch, "true");
  if (!sent.recall_handle.empty())
    result.fields.emplace_back("recallHandle", std::move(sent.recall_handle));
  return result;
}

/// The handle has five words: v1, topic, broker, time, unique key (RocketMQ:
/// RecallMessageHandle.java).
caf::expected<recall_message> read_recall(const remoting::command& request,
                                          const session_facts& facts) {
  remoting::request_fields fields{request};
  const auto topic = fields.text("topic");
  const auto words = from_base64(fields.text("recallHandle"));
  if (fields.problem()) return fields.problem();
  const auto begin = "v1 " + std::string{topic} + " " + facts.broker + " ";
  const auto last = words ? words->rfind(' ') : std::string::npos;
  if (!words || !words->starts_with(begin) || last < begin.size())
    return make_error(errc::invalid_parameter, "the handle does not belong to a message of topic "
                                                 + std::string{topic} + " on broker "
                                                 + facts.broker);
  return recall_message{words->substr(last + 1)};
}

} // namespace cafmq::gateway
