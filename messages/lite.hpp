#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"
#include "messages/popping.hpp"
#include "messages/wire.hpp"

namespace cafmq {

// A lite topic is the messages of a parent topic that have the same `lite_topic_property`. Each
// member of a lite group has its own set of lite topics, and pops only these, each in order.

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
};
CAFMQ_WIRE(sync_lite_topics)

struct lite_topics_synced {};
CAFMQ_WIRE(lite_topics_synced)

/// A pop of the member's lite topics: at most one message of each. Response: `popped_lite`. The
/// messages are settled with `settle_popped`.
struct pop_lite {
  pop_messages pop;
  std::uint64_t revision = 0;
};
CAFMQ_WIRE(pop_lite)

/// At most one of the three is set.
struct popped_lite {
  popped_messages messages{};
  std::vector<std::string> displaced{}; ///< another member has these lite topics now
  bool needs_sync = false;              ///< the broker has another revision of the member's set
};
CAFMQ_WIRE(popped_lite)

} // namespace cafmq
