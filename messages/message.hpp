#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// Names of the properties that client and broker give a meaning to (RocketMQ: MessageConst.java).
namespace property {
inline constexpr std::string_view keys = "KEYS"; ///< separated by spaces
inline constexpr std::string_view tags = "TAGS"; ///< a message has one tag
inline constexpr std::string_view wait = "WAIT"; ///< "false": acknowledge before the disk has it
inline constexpr std::string_view unique_key = "UNIQ_KEY";
/// A topic that deduplicates stores one message for each value. Without it, the unique key counts.
inline constexpr std::string_view deduplication_key = "DEDUP_KEY";
inline constexpr std::string_view delay = "DELAY"; ///< a level: 1, 2 and so on
/// One of these three: milliseconds since 1970, or from when the broker gets the message.
inline constexpr std::string_view deliver_at = "TIMER_DELIVER_MS";
inline constexpr std::string_view delay_milliseconds = "TIMER_DELAY_MS";
inline constexpr std::string_view delay_seconds = "TIMER_DELAY_SEC";
inline constexpr std::string_view timer_prefix = "TIMER_DEL"; ///< of all three
inline constexpr std::string_view retry_topic = "RETRY_TOPIC";
/// Of a message that a group gets again, or has given up: where it was stored first.
inline constexpr std::string_view origin_id = "ORIGIN_MESSAGE_ID";
inline constexpr std::string_view reconsume_time = "RECONSUME_TIME";
/// The message group: messages with the same one stay in order.
inline constexpr std::string_view sharding_key = "__SHARDINGKEY";
inline constexpr std::string_view priority = "_SYS_MSG_PRIORITY_"; ///< from 0 on; the highest first
inline constexpr std::string_view cluster = "CLUSTER"; ///< of a request: where the answer goes
/// Of a request and its answer, which belong together by the first.
inline constexpr std::string_view correlation_id = "CORRELATION_ID";
inline constexpr std::string_view reply_to_client = "REPLY_TO_CLIENT";
inline constexpr std::string_view reply_to_group = "PGROUP";
inline constexpr std::string_view time_to_live = "TTL";      ///< milliseconds
inline constexpr std::string_view message_type = "MSG_TYPE"; ///< "reply"
/// W3C Trace Context: which step of which trace has sent the message, and what vendors add.
inline constexpr std::string_view traceparent = "traceparent";
inline constexpr std::string_view tracestate = "tracestate";
} // namespace property

/// What an application sends. Ordered properties, so that one message has one byte form.
struct message {
  topic_name topic;
  std::string body;
  std::map<std::string, std::string, std::less<>> properties{};
  std::int32_t flag = 0; ///< opaque to the broker

  /// The value of a property; empty when it is absent.
  std::string_view get(std::string_view name) const {
    auto i = properties.find(name);
    return i == properties.end() ? std::string_view{} : std::string_view{i->second};
  }
  message& set(std::string_view name, std::string_view value) {
    properties.insert_or_assign(std::string{name}, std::string{value});
    return *this;
  }
  /// Sets a timer, which counts from when the broker gets the message. It replaces other delays.
  message& set_delay(std::chrono::duration<long double, std::milli> delay);
  /// Likewise, for a time by the broker's clock.
  template <class Duration>
  message& set_delivery_time(std::chrono::time_point<std::chrono::system_clock, Duration> time) {
    return set_timer(property::deliver_at, time.time_since_epoch());
  }
  std::string_view tags() const { return get(property::tags); }
  std::string_view keys() const { return get(property::keys); }
  bool wait_store() const { return get(property::wait) != "false"; }
  /// The broker chooses its place, so it shares a request only with messages like it.
  bool is_placed_alone() const { return is_delayed() || !get(property::priority).empty(); }
  /// By a level, or to a time of its own.
  bool is_delayed() const {
    const auto timer = properties.lower_bound(property::timer_prefix);
    return !get(property::delay).empty()
           || (timer != properties.end() && timer->first.starts_with(property::timer_prefix));
  }

private:
  message& set_timer(std::string_view name, std::chrono::duration<long double, std::milli> value);
};
CAFMQ_WIRE(message)

/// A queue in the whole cluster. Ordered as RocketMQ's clients order it: topic, broker name, queue
/// id.
struct message_queue {
  topic_name topic;
  broker_name broker;
  queue_id id;

  auto operator<=>(const message_queue&) const = default;
};
CAFMQ_WIRE(message_queue)

/// A queue on the broker that is being asked.
struct local_queue {
  topic_name topic;
  queue_id id;

  auto operator<=>(const local_queue&) const = default;
};
CAFMQ_WIRE(local_queue)

/// Which life of a queue an offset belongs to. A topic that is deleted and made again begins anew,
/// and a log that lost its end in a crash stores other messages under offsets that were in use
/// before: an offset of an earlier life says nothing about the later one.
struct queue_history {
  wall_time_ms topic_created = 0; ///< when the broker made the topic; 0: unknown
  std::int64_t log_epoch = 0;     ///< grows when the broker's log may have lost its end; 0: unknown

  bool operator==(const queue_history&) const = default;
};
CAFMQ_WIRE(queue_history)

/// Answers to requests go to the topic that is called like their cluster, and this.
inline constexpr std::string_view reply_topic_suffix = "_REPLY_TOPIC";
inline constexpr std::string_view retry_topic_prefix = "%RETRY%";
inline constexpr std::string_view dead_letter_topic_prefix = "%DLQ%";

} // namespace cafmq
