#include "actors/gateway/remoting/send_translation.hpp"

#include <algorithm>
#include <utility>

#include "actors/gateway/broker_properties.hpp"
#include "actors/rules/client_traits.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/errors.hpp"
#include "messages/remoting/login.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

namespace {

using remoting::request_code;

/// The header has long names in requests 10 and 324, and single letters in the others.
struct field_names {
  std::string_view group, topic, queue, sys_flag, born, flag, properties, failures, failures_max,
    batch, new_topic_queues;
};
constexpr field_names long_names{
  "producerGroup", "topic",          "queueId",           "sysFlag", "bornTimestamp",        "flag",
  "properties",    "reconsumeTimes", "maxReconsumeTimes", "batch",   "defaultTopicQueueNums"};
constexpr field_names short_names{"a", "b", "e", "f", "g", "h", "i", "j", "l", "m", "d"};

caf::error illegal_batch(const char* why) {
  return make_error(errc::message_illegal, std::string{"the batch cannot be read: "} + why);
}

/// Takes the parts of a batch from its front: size, magic, CRC, flag, body, properties. No broker
/// reads magic and CRC, so CafMQ's clients put the born time there.
caf::error read_batch(std::string_view body, bool has_born_times,
                      std::vector<decoded_message>& result) {
  constexpr std::size_t fixed = 20;
  while (!body.empty()) {
    if (body.size() < fixed) return illegal_batch("it ends in the middle of a message");
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(body.data());
    const auto size = load_big_endian<std::uint32_t>(bytes);
    const auto flag = load_big_endian<std::int32_t>(bytes + 12);
    const std::size_t body_size = load_big_endian<std::uint32_t>(bytes + 16);
    if (size > body.size() || fixed + body_size + 2 > size)
      return illegal_batch("its length fields are inconsistent");
    const std::size_t properties_size = load_big_endian<std::uint16_t>(bytes + fixed + body_size);
    if (fixed + body_size + 2 + properties_size != size)
      return illegal_batch("its length fields are inconsistent");
    const auto content = body.substr(fixed, body_size);
    const auto own = body.substr(fixed + body_size + 2, properties_size);
    result.push_back(
      {content, own, flag, has_born_times ? load_big_endian<wall_time_ms>(bytes + 4) : 0});
    body.remove_prefix(size);
  }
  return result.empty() ? illegal_batch("it is empty") : caf::error{};
}

/// Of a draft only these parts count, as in any batch. The request's header has the others.
caf::error read_drafts(std::string_view body, std::vector<decoded_message>& result) {
  const auto take = [&](const record_view& one) {
    result.push_back({one.body, one.properties, one.flag, one.born_timestamp});
  };
  if (!for_each_record({reinterpret_cast<const std::uint8_t*>(body.data()), body.size()}, take))
    return illegal_batch("it is not a run of whole records");
  return result.empty() ? illegal_batch("it is empty") : caf::error{};
}

} // namespace

caf::expected<translated_send> read_send(const remoting::command& request,
                                         const session_facts& facts, unique_key_source& keys,
                                         wall_time_ms now, std::optional<first_attempt> repeats) {
  const auto code = static_cast<request_code>(request.code);
  const bool is_long = code == request_code::send_message || code == request_code::send_reply;
  const auto& names = is_long ? long_names : short_names;
  remoting::request_fields fields{request};
  decoded_send send;
  send.producer_group = fields.text(names.group);
  send.topic = fields.text(names.topic);
  send.queue.value = fields.small_number(names.queue);
  send.reconsume_times = static_cast<std::int32_t>(fields.number_or(names.failures, 0));
  send.retries_max = static_cast<std::int32_t>(fields.number_or(names.failures_max, -1));
  if (send.reconsume_times == send.retries_max && send.retries_max < INT32_MAX
      && std::string_view{send.topic}.starts_with(retry_topic_prefix)
      && traits_of(request).omits_last_orderly_attempt)
    ++send.reconsume_times;
  send.sys_flag = fields.small_number(names.sys_flag);
  send.born_timestamp = fields.number(names.born);
  if (repeats) {
    send.queue = repeats->queue;
    send.born_timestamp = repeats->born_timestamp;
  }
  send.any_type = true;
  send.may_move = !request.is_from_cafmq && send.producer_group != key_copy_group;
  send.may_delay_batch = code == request_code::send_delayed_batch;
  send.message = {request.body, fields.text_or(names.properties, {}),
                  fields.small_number(names.flag)};
  const auto queues = fields.number_or(names.new_topic_queues, 0);
  const auto layout = request.is_from_cafmq ? fields.number_or(remoting::layout_field, 0) : 0;
  if (fields.problem()) return fields.problem();
  const bool is_records = request.is_from_cafmq && fields.is_true(remoting::records_field);
  if (fields.is_true(names.batch))
    if (auto refused = is_records ? read_drafts(request.body, send.batch)
                                  : read_batch(request.body, request.is_from_cafmq, send.batch))
      return refused;
  auto prepared = prepare_send(send, facts, keys, now);
  if (prepared) {
    prepared->sent.is_records = is_records;
    prepared->sent.is_from_cafmq = request.is_from_cafmq;
  }
  if (auto* batch = prepared ? std::get_if<local_send>(&prepared->letter) : nullptr)
    batch->layout = layout;
  constexpr std::int64_t clients_default = 4; // it leaves the choice to the broker's settings
  if (prepared && facts.creates_topics && queues > 0 && queues != clients_default)
    prepared->new_topic_queues =
      static_cast<std::int32_t>(std::min<std::int64_t>(queues, INT32_MAX));
  return prepared;
}

remoting::answer answer_of(const send_receipt& receipt, sent_messages sent,
                           const session_facts& facts) {
  const auto id_at = [&](const auto& store, log_position position) {
    const bool is_elsewhere = store.store_port != 0;
    return offset_message_id(is_elsewhere ? store.store_address : facts.broker_address,
                             is_elsewhere ? store.store_port : facts.broker_port, position);
  };
  auto ids = id_at(receipt, receipt.first_position);
  if (receipt.messages.empty()) {
    for (const auto start : sent.starts)
      ids.append(1, ',').append(id_at(receipt, receipt.first_position + start));
  } else {
    for (const auto& one : std::span{receipt.messages}.subspan(1))
      ids.append(1, ',').append(id_at(one, one.position));
    sent.recall_handle = recall_handle_of(sent, receipt, facts);
    if (const auto& first = receipt.messages.front().first_id; !first.empty())
      sent.unique_key = first;
  }
  const auto queue = receipt.queue.value < 0 ? sent.queue : receipt.queue;
  remoting::answer result{remoting::code_of(receipt.status)};
  constexpr std::size_t fields = 7;
  result.fields.reserve(fields); // a list in braces would be copied, and this runs for each message
  result.fields.emplace_back("msgId", std::move(ids));
  result.fields.emplace_back("queueId", std::to_string(std::max(queue.value, 0)));
  result.fields.emplace_back("queueOffset", std::to_string(receipt.first_offset.value));
  result.fields.emplace_back("transactionId", std::move(sent.unique_key));
  result.fields.emplace_back(region_property, default_region);
  result.fields.emplace_back(trace_property, "true");
  if (!sent.recall_handle.empty())
    result.fields.emplace_back("recallHandle", std::move(sent.recall_handle));
  if (sent.is_from_cafmq && sent.has_timers) // it makes the recall handles of a batch from this
    result.fields.emplace_back("storeTimestamp", std::to_string(receipt.store_timestamp));
  return result;
}

std::string encode_starts(const std::vector<std::int64_t>& starts) {
  std::string result(starts.size() * sizeof(std::int32_t), '\0');
  for (std::size_t i = 0; i < starts.size(); ++i)
    store_big_endian(reinterpret_cast<std::uint8_t*>(result.data()) + i * sizeof(std::int32_t),
                     static_cast<std::int32_t>(starts[i]));
  return result;
}

caf::expected<recall_message> read_recall(const remoting::command& request,
                                          const session_facts& facts) {
  remoting::request_fields fields{request};
  const auto topic = fields.text("topic");
  const auto handle = fields.text("recallHandle");
  if (fields.problem()) return fields.problem();
  return prepare_recall(topic, handle, facts);
}

} // namespace cafmq::gateway
