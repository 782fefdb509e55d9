#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/local_send.hpp"
#include "messages/message.hpp"

namespace cafmq::test {

struct keyed_message {
  std::string id;
  std::string key{}; ///< empty: it has no such property
  std::string body = "body";
  std::string properties{};
  wall_time_ms born = 1'700'000'000'000;
};

/// For queue 0, as it reaches the log of a topic with this window.
inline local_send keyed_batch(const std::vector<keyed_message>& messages,
                              std::chrono::seconds window = std::chrono::seconds{60},
                              std::string_view topic = "orders") {
  byte_block::bytes drafts;
  for (const auto& one : messages) {
    auto properties = one.properties;
    append_property(properties, property::unique_key, one.id);
    if (!one.key.empty()) append_property(properties, property::deduplication_key, one.key);
    encode_draft(
      drafts,
      {.topic = topic, .born_timestamp = one.born, .body = one.body, .properties = properties});
  }
  local_send batch;
  batch.producer_group = {"producers"};
  batch.topic.value = topic;
  batch.count = static_cast<std::int32_t>(messages.size());
  batch.drafts = byte_block{std::move(drafts)};
  batch.key_window = window;
  return batch;
}

inline std::string one_property(std::string_view name, std::string_view value) {
  std::string block;
  append_property(block, name, value);
  return block;
}

/// It points into the batch.
inline record_view first_draft_of(const send_batch& batch) {
  return check_record(batch.drafts.span()).record;
}

} // namespace cafmq::test
