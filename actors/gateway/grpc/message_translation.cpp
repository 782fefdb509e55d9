#include "actors/gateway/grpc/message_translation.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <utility>
#include <zlib.h>

#include "actors/gateway/grpc/http2_transport.hpp"
#include "actors/gateway/grpc/lite_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/digest.hpp"
#include "messages/codec/properties.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway::grpc {

namespace {

constexpr std::string_view born_host_property = "__BORNHOST";
constexpr std::string_view trace_context_property = "TRACE_CONTEXT";
constexpr std::string_view transaction_property = "TRAN_MSG";

// The limits of Apache's proxy, where a record has none of its own.
constexpr std::size_t message_group_bytes_max = 63;
constexpr int user_properties_max = 128;
constexpr std::size_t user_property_bytes_max = std::size_t{16} * 1024;
constexpr std::size_t messages_max = 1'024;

/// Of a body. It fits beside the responses that a connection may have left unread.
constexpr std::size_t unpacked_bytes_max = std::size_t{30} * 1024 * 1024;
static_assert(unpacked_bytes_max < unsent_bytes_max / 2);

/// RocketMQ: STRING_HASH_SET in MessageConst.java. Ascending.
constexpr std::string_view reserved_names[] = {
  // clang-format off
  "1ST_POP_TIME", "ARRIVE_TIME", "BORN_TIMESTAMP", "BUYER_ID", "CLUSTER", "CONSUME_START_TIME",
  "CORRECTION_FLAG", "CORRELATION_ID", "DELAY", "DLQ_ORIGIN_MESSAGE_ID", "DLQ_ORIGIN_TOPIC",
  "DUP_INFO", "EXTEND_UNIQ_INFO", "INNER_MULTI_QUEUE_OFFSET", "INSTANCE_ID", "KEYS", "MAX_OFFSET",
  "MAX_RECONSUME_TIMES", "MIN_OFFSET", "MQ2_FLAG", "MSG_REGION", "MSG_TYPE", "ORIGIN_GROUP",
  "ORIGIN_MESSAGE_ID", "PGROUP", "POP_CK", "POP_CK_OFFSET", "PUSH_REPLY_TIME", "REAL_QID",
  "REAL_TOPIC", "RECONSUME_TIME", "REPLY_TO_CLIENT", "RETRY_TOPIC", "TAGS", "TIMER_DELAY_LEVEL",
  "TIMER_DELAY_MS", "TIMER_DELAY_SEC", "TIMER_DELIVER_MS", "TIMER_DEL_UNIQKEY", "TIMER_DEQUEUE_MS",
  "TIMER_ENQUEUE_MS", "TIMER_OUT_MS", "TIMER_PAST_MS", "TIMER_ROLL_TIMES", "TRACE_ON",
  "TRANSFER_FLAG", "TRAN_MSG",
  "TRAN_PREPARED_QUEUE_OFFSET", "TTL", "UNIQ_KEY", "WAIT", "_SYS_MSG_PRIORITY_", "__BORNHOST",
  "__CRC32#", "__LITE_TOPIC",
  // clang-format on
};
static_assert(std::ranges::is_sorted(reserved_names));

bool is_reserved(std::string_view name) { return std::ranges::binary_search(reserved_names, name); }

bool has_control(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == '\x7F'; });
}

bool is_plain(std::string_view text) {
  return text.find_first_not_of(' ') != text.npos && !has_control(text);
}

verdict not_plain(pb::Code code, const std::string& what) {
  return {code, what + " must not be blank or contain a control character"};
}

std::optional<std::string> gunzip(std::string_view packed, std::size_t bytes_max) {
  constexpr int gzip_or_zlib = MAX_WBITS + 32;
  z_stream stream{};
  if (inflateInit2(&stream, gzip_or_zlib) != Z_OK) return std::nullopt;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> guard{&stream, inflateEnd};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream.avail_in = static_cast<uInt>(packed.size());
  std::string result;
  std::array<char, 16'384> part;
  int status = Z_OK;
  while (status == Z_OK && result.size() <= bytes_max) {
    stream.next_out = reinterpret_cast<Bytef*>(part.data());
    stream.avail_out = part.size();
    status = inflate(&stream, Z_NO_FLUSH);
    result.append(part.data(), part.size() - stream.avail_out);
  }
  if (status != Z_STREAM_END || result.size() > bytes_max) return std::nullopt;
  return result;
}

/// nullopt: it would exceed `bytes_max`.
std::optional<std::string> gzip(std::string_view plain, std::size_t bytes_max) {
  constexpr int gzip_format = MAX_WBITS + 16, memory_level = 8;
  z_stream stream{};
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, gzip_format, memory_level,
                   Z_DEFAULT_STRATEGY)
      != Z_OK)
    return std::nullopt;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> guard{&stream, deflateEnd};
  std::string result(bytes_max, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(plain.data()));
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(result.data());
  stream.avail_out = static_cast<uInt>(result.size());
  if (deflate(&stream, Z_FINISH) != Z_STREAM_END) return std::nullopt;
  result.resize(stream.total_out);
  return result;
}

/// Both formats frame the same data (RFC 1950 and 1952), so a body of any size needs no memory.
/// nullopt: it is in neither format, is corrupt, or is too large for any consumer.
std::optional<std::string> reframed_as_gzip(std::string_view packed) {
  constexpr int gzip_or_zlib = MAX_WBITS + 32;
  constexpr std::size_t zlib_header = 2, zlib_trailer = 4;
  z_stream stream{};
  if (inflateInit2(&stream, gzip_or_zlib) != Z_OK) return std::nullopt;
  const std::unique_ptr<z_stream, int (*)(z_stream*)> guard{&stream, inflateEnd};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream.avail_in = static_cast<uInt>(packed.size());
  std::array<Bytef, 16'384> part;
  uLong checksum = 0;
  int status = Z_OK;
  while (status == Z_OK && stream.total_out <= decompressed_bytes_max) {
    stream.next_out = part.data();
    stream.avail_out = part.size();
    status = inflate(&stream, Z_NO_FLUSH);
    checksum = ::crc32(checksum, part.data(), static_cast<uInt>(part.size() - stream.avail_out));
  }
  if (status != Z_STREAM_END) return std::nullopt;
  packed = packed.substr(0, stream.total_in);
  if (packed.starts_with("\x1F\x8B")) return std::string{packed};
  std::string result{'\x1F', '\x8B', Z_DEFLATED, 0, 0, 0, 0, 0, 0, '\xFF'};
  result += packed.substr(zlib_header, packed.size() - zlib_header - zlib_trailer);
  for (const auto number : {checksum, stream.total_out})
    for (const auto shift : {0, 8, 16, 24})
      result += static_cast<char>(number >> shift);
  return result;
}

verdict check_system_properties(const pb::SystemProperties& own) {
  if (!is_plain(own.message_id())) return not_plain(pb::ILLEGAL_MESSAGE_ID, "the message id");
  if (!own.tag().empty() && (!is_plain(own.tag()) || own.tag().find('|') != std::string::npos))
    return {pb::ILLEGAL_MESSAGE_TAG, "a tag must not be blank or contain | or a control character"};
  if (!std::ranges::all_of(own.keys(), is_plain))
    return not_plain(pb::ILLEGAL_MESSAGE_KEY, "a key");
  if (!own.message_group().empty() && !is_plain(own.message_group()))
    return not_plain(pb::ILLEGAL_MESSAGE_GROUP, "a message group");
  if (own.message_group().size() > message_group_bytes_max)
    return {pb::ILLEGAL_MESSAGE_GROUP,
            "a message group may have " + std::to_string(message_group_bytes_max) + " bytes"};
  if (has_control(own.trace_context()) || has_control(own.born_host()))
    return {pb::BAD_REQUEST, "trace context and born host must not contain a control character"};
  if (own.priority() < 0) return {pb::BAD_REQUEST, "a priority must not be negative"};
  if (!own.lite_topic().empty()) return check_lite_topic(own.lite_topic());
  return {};
}

verdict check_user_properties(const pb::Message& message) {
  if (message.user_properties_size() > user_properties_max)
    return {pb::MESSAGE_PROPERTIES_TOO_LARGE,
            "a message may have " + std::to_string(user_properties_max) + " user properties"};
  auto bytes = message.system_properties().tag().size();
  for (const auto& key : message.system_properties().keys())
    bytes += key.size();
  for (const auto& one : message.user_properties())
    bytes += one.key().size() + one.value().size();
  if (bytes > user_property_bytes_max)
    return {pb::MESSAGE_PROPERTIES_TOO_LARGE,
            "the tag, keys and user properties of a message may take "
              + std::to_string(user_property_bytes_max) + " bytes"};
  for (const auto& one : message.user_properties()) {
    if (is_reserved(one.key()))
      return {pb::ILLEGAL_MESSAGE_PROPERTY_KEY, "the property " + one.key() + " is reserved"};
    if (!is_plain(one.key()) || has_control(one.value()))
      return {pb::ILLEGAL_MESSAGE_PROPERTY_KEY,
              "a property needs a name, and must not contain a control character"};
  }
  return {};
}

std::string properties_of(const pb::Message& message, std::string_view peer) {
  const auto& own = message.system_properties();
  constexpr std::size_t usual_bytes = 160;
  std::string block;
  block.reserve(usual_bytes);
  const auto add = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) append_property(block, name, value);
  };
  for (const auto& one : message.user_properties())
    add(one.key(), one.value());
  std::string keys;
  for (const auto& key : own.keys())
    keys.append(keys.empty() ? "" : " ").append(key);
  add(property::unique_key, own.message_id());
  add(property::tags, own.tag());
  add(property::keys, keys);
  add(property::sharding_key, own.message_group());
  add(lite_topic_property, own.lite_topic());
  add(trace_context_property, own.trace_context());
  add(born_host_property, own.born_host().empty() ? peer : own.born_host());
  if (own.has_born_timestamp())
    add("BORN_TIMESTAMP", std::to_string(time_of(own.born_timestamp())));
  if (own.has_delivery_timestamp())
    add(property::deliver_at,
        std::to_string(std::max<wall_time_ms>(time_of(own.delivery_timestamp()), 1)));
  if (own.has_priority()) add(property::priority, std::to_string(own.priority()));
  if (own.message_type() != pb::TRANSACTION) return block;
  add(transaction_property, "true");
  if (own.has_orphaned_transaction_recovery_duration())
    add("CHECK_IMMUNITY_TIME_IN_SECONDS",
        std::to_string(duration_of(own.orphaned_transaction_recovery_duration()).count() / 1'000));
  return block;
}

/// Messages with the same one go to the same queue.
const std::string& order_key_of(const pb::SystemProperties& own) {
  return own.message_group().empty() ? own.lite_topic() : own.message_group();
}

verdict empty_body() { return {pb::MESSAGE_BODY_EMPTY, "the body of a message must not be empty"}; }

verdict add_message(pb::Message& message, std::string_view peer, checked_send& to) {
  const auto& own = message.system_properties();
  if (message.topic().name() != to.topic.value || order_key_of(own) != to.message_group)
    return {pb::MESSAGE_CORRUPTED,
            "the messages of a request need one topic, and one message group or lite topic"};
  if (auto found = check_system_properties(own); !found.is_ok()) return found;
  if (auto found = check_user_properties(message); !found.is_ok()) return found;
  auto body = std::move(*message.mutable_body());
  if (body.empty()) return empty_body();
  auto properties = properties_of(message, peer);
  to.bytes += body.size() + properties.size();
  to.messages.push_back(
    {own.message_id(), std::move(body), std::move(properties), own.body_encoding() == pb::GZIP});
  return {};
}

pb::MessageType wire_type_of(const record_view& record) {
  switch (
    type_of(record.properties, find_property(record.properties, transaction_property) == "true"
                                 || record.transaction_type() == sys_flag::transaction_commit)) {
    case message_type::fifo: return pb::FIFO;
    case message_type::delay: return pb::DELAY;
    case message_type::transaction: return pb::TRANSACTION;
    case message_type::priority: return pb::PRIORITY;
    case message_type::lite: return pb::LITE;
    default: return pb::NORMAL;
  }
}

std::string host_text(const record_host& host) {
  return address_text(host.address) + ":" + std::to_string(host.port);
}

void write_property(pb::Message& to, std::string_view name, std::string_view value) {
  auto& own = *to.mutable_system_properties();
  if (name == property::unique_key) own.set_message_id(valid_text(value));
  if (name == property::tags) own.set_tag(valid_text(value));
  if (name == property::keys)
    for_each_key(value, [&](std::string_view key) { own.add_keys(valid_text(key)); });
  if (name == property::sharding_key) own.set_message_group(valid_text(value));
  if (name == lite_topic_property) own.set_lite_topic(valid_text(value));
  if (name == trace_context_property) own.set_trace_context(valid_text(value));
  if (name == born_host_property) own.set_born_host(valid_text(value));
  if (name == property::deliver_at || name == past_delivery_property)
    write(*own.mutable_delivery_timestamp(), positive_number(value));
  if (name == property::priority)
    own.set_priority(
      static_cast<std::int32_t>(std::min<std::int64_t>(positive_number(value), INT32_MAX)));
  if (is_reserved(name)) return;
  auto& added = *to.add_user_properties();
  added.set_key(valid_text(name));
  added.set_value(valid_text(value));
}

void set_body(pb::Message& to, std::string body) {
  to.set_body(std::move(body));
  // The only digest whose text all SDKs agree on.
  const auto digest = md5(to.body());
  auto& stated = *to.mutable_system_properties()->mutable_body_digest();
  stated.set_type(pb::MD5);
  stated.set_checksum(hex_digits({reinterpret_cast<const char*>(digest.data()), digest.size()}));
}

void write_body(pb::Message& to, const record_view& record) {
  auto& own = *to.mutable_system_properties();
  own.set_body_encoding(pb::IDENTITY);
  std::optional<std::string> plain;
  if ((record.sys_flag & sys_flag::compressed) != 0) {
    if (auto found = decompress(record.body, record.sys_flag, unpacked_bytes_max))
      plain = std::move(*found);
    else // Apache's proxy stores gzip under the flag of zlib
      plain = gunzip(record.body, unpacked_bytes_max);
    if (!plain) own.set_body_encoding(pb::GZIP);
  }
  set_body(to, plain ? std::move(*plain) : std::string{record.body});
}

} // namespace

group_name producer_group_of(const topic_name& topic) {
  return {topic.value.substr(0, group_name_bytes_max)};
}

verdict read_send(pb::SendMessageRequest& request, std::string_view peer, checked_send& result) {
  const auto count = static_cast<std::size_t>(request.messages_size());
  if (count == 0 || count > messages_max)
    return {pb::MESSAGE_CORRUPTED,
            "a request needs 1 to " + std::to_string(messages_max) + " messages"};
  const auto& first = request.messages(0);
  if (auto found = check_topic(first.topic()); !found.is_ok()) return found;
  result.topic.value = first.topic().name();
  if (is_retry_topic(result.topic))
    return {pb::ILLEGAL_TOPIC,
            "topic " + result.topic.value + " accepts only retries of its group"};
  result.message_group = order_key_of(first.system_properties());
  result.born = time_of(first.system_properties().born_timestamp());
  for (auto& message : *request.mutable_messages()) {
    if (auto found = add_message(message, peer, result); !found.is_ok()) return found;
    if (count == 1) break;
    const auto type = type_of(result.messages.back().properties,
                              message.system_properties().message_type() == pb::TRANSACTION);
    if (type != message_type::normal && type != message_type::fifo && type != message_type::lite)
      return {pb::BAD_REQUEST, "send each message of type " + std::string{name_of(type)}
                                 + " in a request of its own"};
  }
  return {};
}

verdict unpack(checked_send& send) {
  for (auto& one : send.messages) {
    if (!std::exchange(one.is_packed, false)) continue;
    send.bytes -= one.body.size();
    auto plain = gunzip(one.body, message_bytes_max - std::min(send.bytes, message_bytes_max));
    if (!plain)
      return {pb::MESSAGE_CORRUPTED, "the body is not valid gzip, or is too large: the limit is "
                                       + std::to_string(message_bytes_max)
                                       + " bytes for all bodies"};
    if (plain->empty()) return empty_body();
    one.body = std::move(*plain);
    send.bytes += one.body.size();
  }
  return {};
}

caf::expected<translated_send> prepare(const checked_send& send, queue_id queue,
                                       const session_facts& facts, wall_time_ms now) {
  const auto group = producer_group_of(send.topic);
  decoded_send request;
  request.producer_group = group.value;
  request.topic = send.topic.value;
  request.queue = queue;
  request.born_timestamp = send.born;
  if (send.messages.size() == 1)
    request.message = {send.messages.front().body, send.messages.front().properties};
  else
    for (const auto& one : send.messages)
      request.batch.push_back({one.body, one.properties});
  unique_key_source unused{0, 0, 0, 0}; // each message has its id
  return prepare_send(request, facts, unused, now);
}

void write(pb::Message& to, const record_view& record) {
  const topic_name topic{std::string{record.topic}};
  to.mutable_topic()->set_name(topic.value);
  for_each_property(record.properties, [&](std::string_view name, std::string_view value) {
    write_property(to, name, value);
  });
  auto& own = *to.mutable_system_properties();
  if (own.message_id().empty())
    own.set_message_id(offset_message_id(record.store_host, record.position));
  if (own.born_host().empty()) own.set_born_host(host_text(record.born_host));
  own.set_message_type(wire_type_of(record));
  if (own.message_type() == pb::NORMAL && own.has_delivery_timestamp())
    own.set_message_type(pb::DELAY);
  write(*own.mutable_born_timestamp(), record.born_timestamp);
  write(*own.mutable_store_timestamp(), record.store_timestamp);
  own.set_store_host(host_text(record.store_host));
  own.set_queue_id(record.queue.value);
  own.set_queue_offset(record.offset.value);
  if (const auto origin = find_property(record.properties, property::retry_topic);
      is_dead_letter_topic(topic) && !origin.empty()) {
    own.mutable_dead_letter_queue()->set_topic(valid_text(origin));
    own.mutable_dead_letter_queue()->set_message_id(own.message_id());
  }
  write_body(to, record);
}

bool fit_for(const grpc_traits& sdk, pb::Message& message) {
  constexpr std::size_t envelope_bytes = 16; // the response's tag and length
  const bool is_packed = message.system_properties().body_encoding() == pb::GZIP;
  if (is_packed && !sdk.isolates_corrupt_body) {
    auto framed = sdk.unpacks_gzip ? reframed_as_gzip(message.body()) : std::nullopt;
    if (!framed) return false;
    set_body(message, std::move(*framed));
  }
  const auto bytes = message.ByteSizeLong() + envelope_bytes;
  const bool fits = bytes <= sdk.receive_bytes_max;
  if (is_packed) return fits;
  const auto other_bytes = bytes - message.body().size();
  if (fits || !sdk.unpacks_gzip || other_bytes >= sdk.receive_bytes_max) return fits;
  auto packed = gzip(message.body(), sdk.receive_bytes_max - other_bytes);
  if (!packed) return false;
  set_body(message, std::move(*packed));
  message.mutable_system_properties()->set_body_encoding(pb::GZIP);
  return true;
}

} // namespace cafmq::gateway::grpc
