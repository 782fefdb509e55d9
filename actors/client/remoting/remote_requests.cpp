#include "actors/client/remoting/remote_requests.hpp"

#include <algorithm>
#include <cassert>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/codec/retry_origin.hpp"
#include "messages/delayed_batches.hpp"
#include "messages/master_probe.hpp"
#include "messages/message.hpp"
#include "messages/names.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/remoting/login.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/topic.hpp"

namespace cafmq::remote {

using remoting::command;
using remoting::request_code;
using remoting::response_code;

namespace {

std::string text(std::int64_t number) { return std::to_string(number); }

/// One of the messages in the body of a batch: size, magic, CRC, flag, body, properties.
void append_part(std::string& out, const record_view& message) {
  constexpr std::size_t fixed = 20;
  const auto size = fixed + message.body.size() + 2 + message.properties.size();
  std::array<std::uint8_t, fixed> head{};
  store_big_endian(head.data(), static_cast<std::uint32_t>(size));
  store_big_endian(head.data() + 4, message.born_timestamp); // Apache reads neither magic nor CRC
  store_big_endian(head.data() + 12, message.flag);
  store_big_endian(head.data() + 16, static_cast<std::uint32_t>(message.body.size()));
  out.append(reinterpret_cast<const char*>(head.data()), head.size());
  out += message.body;
  std::array<std::uint8_t, 2> length{};
  store_big_endian(length.data(), static_cast<std::uint16_t>(message.properties.size()));
  out.append(reinterpret_cast<const char*>(length.data()), length.size());
  out += message.properties;
}

void append_uncompressed_part(std::string& out, record_view message) {
  if ((message.sys_flag & sys_flag::compressed) == 0) return append_part(out, message);
  const auto body = decompress(message.body, message.sys_flag, INT32_MAX);
  assert(body); // this process has compressed it
  message.body = *body;
  append_part(out, message);
}

/// A request has one system flag, so its messages must all be compressed alike.
bool has_mixed_flags(const send_batch& batch, std::int32_t first) {
  bool is_mixed = false;
  if (batch.count > 1)
    for_each_record(batch.drafts.span(),
                    [&](const record_view& one) { is_mixed |= one.sys_flag != first; });
  return is_mixed;
}

std::string half_properties(std::string_view own, const group_name& group) {
  auto result = properties_without(own, [](std::string_view name) {
    return name == "TRAN_MSG" || name == property::reply_to_group; // of a forwarded message
  });
  append_property(result, "TRAN_MSG", "true");
  append_property(result, property::reply_to_group, group.value); // the name is the same
  return result;
}

} // namespace

caf::error error_in(const command& answer) {
  const auto code = static_cast<response_code>(answer.code);
  if (code == response_code::success) return {};
  if (code == response_code::service_not_available || code == response_code::system_error)
    return remoting::error_in_native(answer);
  return remoting::error_of_response(remoting::errc_of(code), answer);
}

call call_of(const send_batch& batch, bool takes_records) {
  if (is_master_probe(batch))
    return {request_code::send_message_v2,
            {{"b", batch.topic.value}, {remoting::repeated_field, "true"}, {probe_field, "true"}}};
  const auto first = check_record(batch.drafts.span()).record;
  const bool is_batch = batch.count > 1;
  const bool is_mixed = has_mixed_flags(batch, first.sys_flag);
  const auto flags = is_mixed
                       ? first.sys_flag & ~(sys_flag::compressed | sys_flag::compression_mask)
                       : first.sys_flag;
  call result{is_batch ? request_code::send_batch_message : request_code::send_message_v2,
              {{"a", batch.producer_group.value},
               {"b", batch.topic.value},
               {"c", auto_create_topic_key},
               {"d", "4"},
               {"e", text(batch.queue.value)},
               {"f", text(flags | (batch.half ? sys_flag::transaction_prepared : 0))},
               {"g", text(first.born_timestamp)},
               {"h", text(first.flag)},
               {"i", batch.half ? half_properties(first.properties, batch.producer_group)
                                : std::string{is_batch ? "" : first.properties}},
               {"j", text(first.reconsume_times)},
               {"k", "false"},
               {"m", is_batch ? "true" : "false"}}};
  if (is_batch
      && (delay_class_of(first.properties, 0) != not_delayed // any delivery time counts
          || !find_property(first.properties, property::priority).empty()))
    result.code = request_code::send_delayed_batch;
  if (batch.repeated) result.fields.emplace_back(remoting::repeated_field, "true");
  if (batch.layout != 0)
    result.fields.emplace_back(remoting::layout_field, std::to_string(batch.layout));
  if (is_batch && takes_records && !is_mixed) {
    result.fields.emplace_back(remoting::records_field, "true");
    result.records = batch.drafts;
    return result;
  }
  if (is_batch) result.body.reserve(batch.drafts.size());
  if (is_batch)
    for_each_record(batch.drafts.span(), [&](const record_view& message) {
      is_mixed ? append_uncompressed_part(result.body, message) : append_part(result.body, message);
    });
  else
    result.body = first.body;
  return result;
}

caf::expected<send_receipt> receipt_in(const command& answer) {
  send_receipt receipt;
  switch (static_cast<response_code>(answer.code)) {
    case response_code::success: break;
    case response_code::flush_disk_timeout: receipt.status = send_status::flush_disk_timeout; break;
    case response_code::flush_slave_timeout:
      receipt.status = send_status::flush_slave_timeout;
      break;
    case response_code::slave_not_available:
      receipt.status = send_status::slave_not_available;
      break;
    default: return error_in(answer);
  }
  if (answer.find(remoting::receipt_field) != nullptr)
    return remoting::decode_native<send_receipt>(answer.body);
  remoting::request_fields fields{answer};
  receipt.first_offset.value = fields.number("queueOffset");
  receipt.queue.value = fields.small_number("queueId");
  receipt.store_timestamp = fields.number_or("storeTimestamp", 0);
  const auto ids = fields.text("msgId");
  if (fields.problem()) return fields.problem();
  for (std::size_t from = 0; from < ids.size();) {
    const auto end = std::min(ids.find(',', from), ids.size());
    const auto place = parse_offset_message_id(ids.substr(from, end - from));
    if (!place) break;
    if (from == 0)
      receipt.first_position = place->position;
    else
      receipt.later_positions.push_back(place->position);
    from = end + 1;
  }
  const auto* starts = reinterpret_cast<const std::uint8_t*>(answer.body.data());
  if (ids.find(',') == ids.npos)
    for (std::size_t at = 0; at + 4 <= answer.body.size(); at += 4)
      receipt.later_positions.push_back(receipt.first_position
                                        + load_big_endian<std::int32_t>(starts + at));
  return receipt;
}

call call_of(const pull_messages& pull, const subscription& wanted, queue_offset committed) {
  constexpr int commits = 1, may_wait = 2, has_subscription = 4;
  const bool has_commit = committed != no_offset;
  const bool is_condition = wanted.type == expression_type::sql92;
  return {request_code::pull_message,
          {{"consumerGroup", pull.group.value},
           {"topic", pull.topic.value},
           {"queueId", text(pull.queue.value)},
           {"queueOffset", text(pull.from.value)},
           {"maxMsgNums", text(pull.count_max)},
           {"sysFlag", text(has_subscription | (has_commit ? commits : 0)
                            | (pull.suspend.count() > 0 ? may_wait : 0))},
           {"commitOffset", text(has_commit ? committed.value : 0)},
           {"suspendTimeoutMillis", text(pull.suspend.count())},
           {"subscription", wanted.expression},
           {"subVersion", text(wanted.version)},
           {"expressionType", is_condition ? "SQL92" : "TAG"}}};
}

caf::expected<pulled_messages> pulled_in(const command& answer) {
  pulled_messages result;
  switch (static_cast<response_code>(answer.code)) {
    case response_code::success: result.status = pull_status::found; break;
    case response_code::pull_not_found: result.status = pull_status::no_new_message; break;
    case response_code::pull_retry_immediately:
      result.status = pull_status::no_matched_message;
      break;
    case response_code::pull_offset_moved: result.status = pull_status::offset_illegal; break;
    default: return error_in(answer);
  }
  remoting::request_fields fields{answer};
  result.next.value = fields.number("nextBeginOffset");
  result.min.value = fields.number("minOffset");
  result.max.value = fields.number("maxOffset");
  if (fields.problem()) return fields.problem();
  if (result.status != pull_status::found) return result;
  // From characters, the vector would be filled byte by byte.
  const auto* records = reinterpret_cast<const std::uint8_t*>(answer.body.data());
  result.records = byte_block{{records, records + answer.body.size()}};
  for_each_record(result.records.span(), [&](const record_view&) { ++result.count; });
  return result;
}

std::vector<call> calls_of(const return_messages& returned) {
  std::vector<call> result;
  for_each_record(returned.records.span(), [&](const record_view& message) {
    result.push_back({request_code::send_message_back,
                      {{"offset", text(message.position.value)},
                       {"group", returned.group.value},
                       {"delayLevel", text(returned.delay_level)},
                       {"originMsgId", offset_message_id(message.store_host, message.position)},
                       {"originTopic", std::string{message.topic}},
                       {"unitMode", "false"}}});
    if (returned.retries_max >= 0) // else the broker takes the group's retryMaxTimes
      result.back().fields.emplace_back("maxReconsumeTimes", text(returned.retries_max));
  });
  return result;
}

call retry_call_of(const return_messages& returned, const record_view& message) {
  auto properties = properties_without(message.properties, [&](std::string_view name) {
    return name == property::delay
           || (name == property::retry_topic && !has_trusted_origin(message.topic));
  });
  if (find_property(properties, property::retry_topic).empty())
    append_property(properties, property::retry_topic, message.topic);
  if (returned.delay_level > 0)
    append_property(properties, property::delay, text(returned.delay_level));
  auto again = message;
  again.sys_flag &= ~sys_flag::transaction_mask;
  again.reconsume_times = message.reconsume_times + 1;
  send_batch batch;
  batch.producer_group = returned.group;
  batch.topic = retry_topic_of(returned.group);
  std::vector<std::uint8_t> draft;
  encode_copy(draft, again, batch.topic.value, properties);
  batch.drafts = byte_block{std::move(draft)};
  auto result = call_of(batch);
  if (returned.delay_level < 0 || returned.retries_max >= 0)
    result.fields.emplace_back("l", text(returned.delay_level < 0 ? 0 : returned.retries_max));
  return result;
}

call heartbeat_of(const client_doings& doings) {
  return {request_code::heart_beat,
          {},
          remoting::heartbeat_body(doings.client, doings.consumers, doings.producers)};
}

call call_of(const group_name& group, const queue_position& commit) {
  return {request_code::update_consumer_offset,
          {{"consumerGroup", group.value},
           {"topic", commit.queue.topic.value},
           {"queueId", text(commit.queue.id.value)},
           {"commitOffset", text(commit.offset.value)}}};
}

call call_of(const group_name& group, const local_queue& queue) {
  return {request_code::query_consumer_offset,
          {{"consumerGroup", group.value},
           {"topic", queue.topic.value},
           {"queueId", text(queue.id.value)},
           {"setZeroIfNotFound", "false"}}};
}

caf::expected<queue_offset> offset_in(const command& answer) {
  if (static_cast<response_code>(answer.code) == response_code::query_not_found) return no_offset;
  if (auto refused = error_in(answer)) return refused;
  remoting::request_fields fields{answer};
  const queue_offset result{fields.number("offset")};
  if (fields.problem()) return fields.problem();
  return result;
}

call call_for_locks(request_code code, const group_name& group, const client_id& client,
                    const std::vector<local_queue>& queues, const broker_name& broker) {
  return {code, {}, remoting::locks_body(group, client, queues, broker)};
}

std::vector<local_queue> locks_in(const command& answer) {
  return remoting::read_locked(answer.body);
}

std::vector<client_id> members_in(const command& answer) {
  return remoting::read_members(answer.body);
}

} // namespace cafmq::remote
