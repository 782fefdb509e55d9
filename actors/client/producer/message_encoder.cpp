#include "actors/client/producer/message_encoder.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "actors/rules/light_rules.hpp"
#include "actors/rules/property_limit.hpp"
#include "actors/support/expensive_checks.hpp"
#include "config/config_check.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/lite.hpp"

namespace cafmq {

namespace {

caf::error illegal(std::string sentence) {
  return make_error(errc::message_illegal, std::move(sentence));
}

/// As `order_key_in` of its record.
std::string_view order_key_of(const message& m) {
  const auto group = m.get(property::sharding_key);
  return group.empty() ? m.get(lite_topic_property) : group;
}

caf::expected<void> check_producer(const producer_config& config) {
  if (const auto wrong = wrong_setting(config))
    return make_error(errc::invalid_parameter, "producer: " + *wrong);
  return check_name(group_name{config.producer_group});
}

} // namespace

caf::expected<compression> parse_compression(std::string_view name) {
  if (name == "ZLIB") return compression::zlib;
  if (name == "LZ4") return compression::lz4;
  if (name == "ZSTD") return compression::zstd;
  return make_error(errc::invalid_parameter,
                    "'" + std::string{name} + "' is not a compression type; use ZLIB, LZ4 or ZSTD");
}

message_encoder::message_encoder(const producer_config& config, std::uint32_t address,
                                 unique_key_source keys)
    : config_(config), compression_(parse_compression(config.compress_type)
                                      ? *parse_compression(config.compress_type)
                                      : compression::zlib),
      address_(address), keys_(std::move(keys)), usable_(check_producer(config)) {}

caf::expected<void> message_encoder::check_one(const message& m) const {
  if (!usable_) return usable_.error();
  if (auto named = check_name(m.topic); !named) return named.error();
  if (m.body.empty())
    return illegal("a message for " + m.topic.value + " has no body, but each message needs one");
  if (m.body.size() > static_cast<std::size_t>(config_.max_message_size))
    return make_error(error_reason::body_too_large,
                      "a message for " + m.topic.value + " has a body of "
                        + std::to_string(m.body.size()) + " bytes; the limit is maxMessageSize, "
                        + std::to_string(config_.max_message_size));
  std::size_t properties_bytes = property_size(property::unique_key, {}) + unique_key_length;
  for (const auto& [name, value] : m.properties) {
    if (!is_storable_property(name, value))
      return illegal(
        "property '" + name + "' of a message for " + m.topic.value
        + " cannot be stored: names and values must not be empty or contain the bytes 1 and 2");
    if (name != property::unique_key) properties_bytes += property_size(name, value);
  }
  if (auto why = check_sent_properties(m.topic.value, properties_bytes)) return why;
  if (!m.is_delayed()) return caf::unit;
  std::string block; // the broker would refuse its whole request
  for (const auto& [name, value] : m.properties)
    append_property(block, name, value);
  if (auto why = check_delay(m.topic.value, block)) return why;
  return caf::unit;
}

caf::expected<prepared_message> message_encoder::prepare(const message& m) const {
  if (auto checked = check_one(m); !checked) return checked.error();
  prepared_message result;
  result.content = &m;
  if (m.body.size() <= static_cast<std::size_t>(config_.compress_msg_body_over_howmuch)
      || !is_compressible(m.body))
    return result;
  // When it cannot be compressed the plain body is sent, as RocketMQ's clients do.
  if (auto packed = compress(m.body, compression_, config_.compress_level);
      packed && packed->size() < m.body.size()) {
    result.packed = std::move(*packed);
    result.sys_flags = compression_flags(compression_);
  }
  return result;
}

caf::expected<prepared_message> message_encoder::prepare_half(const message& m) const {
  if (m.is_delayed())
    return illegal("a transactional message for " + m.topic.value
                   + " cannot be delayed: it is delivered when the transaction is committed");
  return prepare(m);
}

caf::expected<void> message_encoder::check(std::span<const message> batch) const {
  if (batch.empty()) return illegal("a batch without messages cannot be sent");
  std::size_t bytes = 0;
  const auto priority = priority_of(batch.front().get(property::priority));
  for (const auto& m : batch) {
    if (auto checked = check_one(m); !checked) return checked.error();
    if (m.topic != batch.front().topic || m.wait_store() != batch.front().wait_store())
      return illegal("all messages of a batch need the same topic and the same WAIT flag");
    if (order_key_of(m) != order_key_of(batch.front()))
      return illegal("all messages of a batch need the same message group or lite topic; send a "
                     "batch for each");
    if (priority_of(m.get(property::priority)) != priority)
      return illegal("all messages of a batch need the same priority; send a batch for each");
    if (is_retry_topic(m.topic) || is_dead_letter_topic(m.topic) || m.is_delayed())
      return illegal("a batch must not contain messages with a delay, or go to a retry topic");
    bytes += m.body.size();
  }
  if (bytes > static_cast<std::size_t>(config_.max_message_size))
    return illegal("a batch for " + batch.front().topic.value + " has " + std::to_string(bytes)
                   + " bytes of bodies; the limit is maxMessageSize, "
                   + std::to_string(config_.max_message_size) + ": split it");
  return caf::unit;
}

/// A broker takes messages with the same id, born time and content for attempts of one send.
wall_time_ms message_encoder::unique_born_time(std::string_view id, wall_time_ms now) {
  if (std::exchange(last_born_checked_, now) != now)
    std::erase_if(last_born_, [=](const auto& one) { return one.second < now; });
  const auto [last, is_new] = last_born_.try_emplace(std::string{id}, now);
  return is_new ? now : ++last->second;
}

void message_encoder::append(std::vector<std::uint8_t>& drafts, const prepared_message& m,
                             wall_time_ms now) {
  const auto& content = *m.content;
  std::array<char, unique_key_length> made;
  auto key = content.get(property::unique_key);
  auto born = now;
  if (key.size() == unique_key_length) {
    born = unique_born_time(key, now);
  } else {
    keys_.write_next(now, made);
    key = {made.data(), made.size()};
  }
  properties_.clear();
  append_property(properties_, property::unique_key, key);
  for (const auto& [name, value] : content.properties)
    if (name != property::unique_key) append_property(properties_, name, value);
  if (!content.get(light_names_property).empty()) reserve_light_offsets(properties_);
  draft d;
  d.topic = content.topic.value;
  d.flag = content.flag;
  d.sys_flag = m.sys_flags;
  d.born_timestamp = born;
  d.born_address = address_;
  d.body = m.body();
  d.properties = properties_;
  encode_draft(drafts, d);
}

void message_encoder::classify(outgoing& send, const message& m, wall_time_ms now) const {
  if (!m.is_placed_alone()) return;
  send.delay = delay_class_of(properties_, now);
  send.alone = send.delay == already_due;
  send.priority = priority_of(m.get(property::priority));
}

namespace {

/// Makes the drafts of `run` its only send.
void set_only_send(outgoing_run& run, const message& first, std::int32_t count) {
  run.topic = first.topic;
  run.sends.clear();
  auto& send = run.sends.emplace_back();
  send.count = count;
  send.bytes = static_cast<std::uint32_t>(run.drafts.size());
  send.wait_store = first.wait_store();
  send.choice = choice_of(first);
}

} // namespace

std::unique_ptr<queue_choice> choice_of(const message& m) {
  const auto group = order_key_of(m);
  if (group.empty()) return nullptr;
  return std::make_unique<queue_choice>(queue_choice{{}, {}, std::string{group}});
}

caf::expected<outgoing_run> message_encoder::encode(const message& m, wall_time_ms now) {
  auto prepared = prepare(m);
  if (!prepared) return prepared.error();
  outgoing_run run;
  encode_into(run, *prepared, now);
  return run;
}

caf::expected<outgoing_run> message_encoder::encode(std::span<const message> batch,
                                                    wall_time_ms now) {
  if (auto checked = check(batch); !checked) return checked.error();
  outgoing_run run;
  encode_into(run, batch, now);
  return run;
}

void message_encoder::encode_into(outgoing_run& run, const prepared_message& m, wall_time_ms now) {
  run.drafts.clear();
  append(run.drafts, m, now);
  set_only_send(run, *m.content, 1);
  classify(run.sends.front(), *m.content, now);
}

void message_encoder::encode_into(outgoing_run& run, std::span<const message> batch,
                                  wall_time_ms now) {
  CAFMQ_EXPENSIVE_ASSERT(static_cast<bool>(check(batch)));
  run.drafts.clear();
  for (const auto& m : batch)
    append(run.drafts, {&m, {}, 0}, now);
  set_only_send(run, batch.front(), static_cast<std::int32_t>(batch.size()));
}

} // namespace cafmq
