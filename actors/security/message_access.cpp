#include "actors/security/message_access.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "actors/rules/light_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/security/authorization.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/trace_records.hpp"

namespace cafmq::gateway {

namespace {

// Clients send traces in messages of 128 KB, but any user can write anything there.
constexpr std::size_t trace_body_bytes_max = std::size_t{1024} * 1024;
constexpr std::size_t trace_record_bytes_max = std::size_t{64} * 1024;

/// The empty name stands for all topics.
bool may_read_topic(const principal& who, std::string_view topic) {
  return !authorize(who, {}, read_message{{std::string{topic}}});
}

/// A consumer's record names no topic, so it is for those who have a policy for just its group.
bool may_read_traces(const principal& who, std::string_view body) {
  if (may_read_topic(who, {})) return true;
  if (body.empty() || body.size() > trace_body_bytes_max) return false;
  while (!body.empty()) {
    const auto text = body.substr(0, std::min(body.find('\2'), body.size() - 1) + 1);
    body.remove_prefix(text.size());
    if (text.size() > trace_record_bytes_max) return false;
    const auto found = read_traces(text);
    if (found.empty()) return false;
    const auto& one = found.front();
    const bool is_readable = one.topic.empty()
                               ? !who.check({"Group:" + one.group, may_subscribe | may_get, true})
                               : may_read_topic(who, one.topic);
    if (!is_readable) return false;
  }
  return true;
}

/// It copies nothing if all are kept, because no memory budget counts the copy.
template <class Keeps>
found_messages records_where(const byte_block& records, Keeps keeps) {
  std::vector<std::span<const std::uint8_t>> kept;
  std::size_t size = 0;
  const auto* next = records.data();
  for_each_record(records.span(), [&](const record_view& record) {
    const auto* const start = std::exchange(next, next + record.size);
    if (keeps(record)) size += kept.emplace_back(start, next).size();
  });
  const auto count = static_cast<std::int32_t>(kept.size());
  if (size == records.size()) return {count, records};
  byte_block::bytes bytes;
  bytes.reserve(size);
  for (const auto one : kept)
    append_bytes(bytes, one);
  return {count, byte_block{std::move(bytes)}};
}

} // namespace

bool is_internal_topic(const topic_name& topic) {
  return !is_open_to_clients(topic) || topic.value == trace_topic;
}

bool mixes_topics(const topic_name& topic) {
  return is_retry_topic(topic) || is_dead_letter_topic(topic) || is_internal_topic(topic)
         || has_light_prefix(topic.value);
}

bool may_read(const principal& who, const message_origin& message) {
  if (!who.has_policies()) return who.is_authenticated();
  if (message.stored_in == trace_topic) return may_read_traces(who, message.body);
  topic_name topic{std::string{message.stored_in}};
  if (is_internal_topic(topic) && !message.real_topic.empty()) topic.value = message.real_topic;
  if (!may_read_topic(who, topic.value)) return false;
  const bool has_failed = is_retry_topic(topic) || is_dead_letter_topic(topic);
  return !has_failed || message.retry_topic.empty() || may_read_topic(who, message.retry_topic);
}

bool may_read(const principal& who, const record_view& record) {
  const auto real = own_topic_of(record.properties);
  message_origin origin{record.topic, real, find_property(record.properties, property::retry_topic),
                        record.body};
  if (!who.has_policies() || record.topic != trace_topic
      || (record.sys_flag & sys_flag::compressed) == 0)
    return may_read(who, origin);
  const auto plain = decompress(record.body, record.sys_flag, trace_body_bytes_max);
  origin.body = plain ? std::string_view{*plain} : std::string_view{};
  return may_read(who, origin);
}

found_messages readable_part(const principal& who, const found_messages& found) {
  if (who.is_unrestricted()) return found;
  auto kept =
    records_where(found.records, [&](const record_view& one) { return may_read(who, one); });
  kept.next = found.next;
  kept.lacks_corrupt = found.lacks_corrupt;
  return kept;
}

popped_messages readable_part(const principal& who, popped_messages popped) {
  if (!who.has_policies() || popped.deliveries.empty() || !mixes_topics(popped.queue.topic))
    return popped;
  const auto all = std::exchange(popped.deliveries, {});
  std::size_t next = 0;
  auto kept = records_where(popped.records, [&](const record_view& one) {
    const auto delivery = all.at(next++);
    if (!may_read(who, one)) return false;
    popped.deliveries.push_back(delivery);
    return true;
  });
  popped.count = kept.count;
  popped.records = std::move(kept.records);
  return popped;
}

caf::expected<pulled_messages> readable_part(const principal& who, const topic_name& topic,
                                             pulled_messages pulled) {
  if (!who.has_policies() || pulled.count == 0 || !mixes_topics(topic)) return pulled;
  std::optional<queue_offset> end;
  auto kept = records_where(pulled.records, [&](const record_view& one) {
    if (end) return false;
    if (may_read(who, one)) return true;
    if (!is_internal_topic(topic)) end = one.offset;
    return false;
  });
  if (end && kept.count == 0)
    return make_error(errc::no_permission,
                      "user " + std::string{who.name()}
                        + " lacks the SUB or GET permission on the original topic of message "
                        + std::to_string(end->value) + " in " + topic.value
                        + "; grant it, or move the group past that message");
  pulled.next = end.value_or(pulled.next);
  std::erase_if(pulled.damaged, [&](queue_offset offset) { return offset >= pulled.next; });
  if (kept.count == 0) pulled.status = pull_status::no_matched_message;
  pulled.count = kept.count;
  pulled.records = std::move(kept.records);
  return pulled;
}

} // namespace cafmq::gateway
