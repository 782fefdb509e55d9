#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/inspect.hpp"
#include "messages/popping.hpp"

namespace cafmq {

// A lite topic is the messages of a parent topic that have the same `lite_topic_property`. Each
// member of a lite group has its own set of lite topics, and pops only these, each in order.
// Release 1.0 knows none of these messages; proxies refuse its brokers before they send one.

inline constexpr std::string_view lite_topic_property = "__LITE_TOPIC";

// RocketMQ: ProxyConfig.java.
inline constexpr std::size_t lite_topic_bytes_max = 64;
inline constexpr std::size_t lite_subscriptions_max = 2'000; ///< of one member

/// The most messages that `lite_start::tail` may ask for; their offsets are held in memory.
inline constexpr std::int64_t lite_tail_max = 1'024;

enum class lite_change : std::uint8_t {
  add = 0, ///< in an exclusive group it displaces other subscribers
  remove = 1,
  replace = 2, ///< the whole set; it displaces nobody
  restore = 3, ///< a part of the set; it displaces nobody
};

/// Where the group continues in a lite topic that is added.
enum class lite_start : std::uint8_t {
  last = 0, ///< where it is
  first = 1,
  end = 2,
  offset = 3, ///< at this offset of the parent's queue
  tail = 4,   ///< with this many of the newest messages
  time = 5,   ///< at the first message that was stored at this time or later
};

/// A proxy changes the lite topics of a member. Response: `lite_topics_synced`. Errors:
/// invalid_parameter, system_busy, and those of `pop_messages`; nothing has changed then.
///
/// Brokers keep subscriptions only in memory. The proxy labels each state of the set with a
/// revision, 0 for the empty one, so that a broker can tell that it has missed a change.
struct sync_lite_topics {
  group_name group;
  client_id client;
  topic_name topic; ///< the parent
  lite_change change = lite_change::add;
  std::vector<std::string> names{};
  std::uint64_t revision_before = 0; ///< of `add` and `remove`
  std::uint64_t revision = 0;
  lite_start start = lite_start::last; ///< of `add`
  std::int64_t start_value = 0;

  // The broker fills these in; they stay in the process.
  std::int32_t queues = 0;
  bool is_exclusive = false;
};
CAFMQ_INSPECT(sync_lite_topics, group, client, topic, change, names, revision_before, revision,
              start, start_value)

struct lite_topics_synced {};
CAFMQ_INSPECT_EMPTY(lite_topics_synced)

/// A pop of the member's lite topics: at most one message of each. Response: `popped_lite`. The
/// messages are settled with `settle_popped`.
struct pop_lite : pop_messages {
  std::uint64_t revision = 0;

  std::chrono::milliseconds expiration{0}; ///< of idle lite topics; the broker fills it in
  std::int32_t retry_queues = 0;           ///< of the group's retry topic here; likewise
};
CAFMQ_INSPECT(pop_lite, group, client, topic, count_max, bytes_max, invisible, suspend, filter,
              attempt, revision)

/// At most one of the three is set.
struct popped_lite {
  popped_messages messages{};
  std::vector<std::string> displaced{}; ///< another member has these lite topics now
  bool needs_sync = false;              ///< the broker has another revision of the member's set
};
CAFMQ_INSPECT(popped_lite, messages, displaced, needs_sync)

} // namespace cafmq
