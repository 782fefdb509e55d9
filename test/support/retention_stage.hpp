#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "messages/codec/delayed_records.hpp"
#include "support/faulty_directory.hpp"
#include "support/store_stage.hpp"

namespace cafmq::test {

inline constexpr wall_time_ms hour_ms = 3'600'000;
inline constexpr wall_time_ms day_ms = 24 * hour_ms;

/// A store whose files age with `now`, and which can hold every kind of waiting message.
struct retention_stage : store_stage<faulty_directory> {
  std::vector<group_progress> groups;
  std::vector<store_alert> dropped;

  retention_stage() {
    directory.clock = [this] { return now; };
  }

  send_receipt put_draft(std::string_view topic, int queue, std::vector<std::uint8_t> draft) {
    local_send batch;
    batch.topic.value = topic;
    batch.queue = {queue};
    batch.drafts = byte_block{std::move(draft)};
    return send(batch);
  }
  send_receipt put(std::string_view topic, const std::string& body, std::string properties = {},
                   int queue = 0) {
    append_property(properties, property::unique_key, "id-" + body);
    std::vector<std::uint8_t> bytes;
    encode_draft(bytes, {.topic = topic, .body = body, .properties = properties});
    return put_draft(topic, queue, std::move(bytes));
  }
  /// A message for the topic `orders` that waits in another one.
  send_receipt put_waiting(std::string_view topic, const std::string& body,
                           std::string properties = {}, int queue = 0) {
    append_property(properties, "REAL_TOPIC", "orders");
    append_property(properties, "REAL_QID", "0");
    return put(topic, body, std::move(properties), queue);
  }
  send_receipt put_timer(const std::string& body, wall_time_ms due) {
    std::string properties;
    append_property(properties, "TIMER_OUT_MS", std::to_string(due));
    return put_waiting(timer_topic, body, std::move(properties));
  }
  void commit(const std::string& group, const std::string& topic, std::int64_t offset) {
    std::erase_if(groups, [&](const auto& one) { return one.group.value == group; });
    groups.push_back({{group}, {{{{topic}, {0}}, {offset}, {}}}});
  }

  /// Other traffic, until a new segment has begun.
  void fill() {
    const auto next = (store->end().value / 4096 + 1) * 4096;
    while (store->end().value <= next)
      put("filler", std::string(900, 'x'));
  }
  void clean() {
    flush(true);
    do {
      REQUIRE(store->clean(now, 4, consumer_positions{groups}));
      for (const auto& one : store->cleaned().dropped)
        dropped.push_back(one);
    } while (store->cleaned().has_more || store->cleaned().segments > 0);
  }
  /// The segments of all that was stored so far expire.
  void expire(wall_time_ms after = 4 * day_ms) {
    const auto end = store->end();
    fill();
    now += after;
    clean();
    REQUIRE(store->begin() >= end);
  }
  std::vector<std::string> all(std::string_view topic, int queue = 0) {
    return bodies(std::string{topic}, queue);
  }
  /// The sentence with which a start is refused; empty if it is not.
  std::string refusal() {
    store.reset();
    auto opened = message_store::open(directory, config, {0x7F000001, 10911}, "1", now);
    if (!opened) return sentence(opened.error());
    store = std::move(*opened);
    return {};
  }
};

} // namespace cafmq::test
