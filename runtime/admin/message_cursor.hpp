#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "messages/received_message.hpp"
#include "runtime/admin/cluster_questions.hpp"

// The cursor behind all searches, lists and exports of messages. No group notices it.

namespace cafmq {

/// By store time. Scheduled messages come by broker, in the order of their queues.
enum class list_order : std::uint8_t { oldest_first, newest_first };

/// Both ends are included.
struct time_range {
  wall_time_ms begin = 0;
  wall_time_ms end = INT64_MAX;

  bool contains(wall_time_ms time) const { return time >= begin && time <= end; }
};

/// Which messages to list. A message must meet all conditions.
struct message_query {
  topic_name topic; ///< may be a system topic; with `due`, empty means any
  list_order order = list_order::oldest_first;
  std::string key{}; ///< a key or a unique key, which the key index finds
  time_range stored{};
  /// Lists the messages that wait for a time in this range, instead of those in the topic.
  std::optional<time_range> due{};
  std::string broker{};                ///< empty: all
  std::optional<std::int32_t> queue{}; ///< nothing: all
  std::int64_t first_offset = 0;
  std::int64_t last_offset = INT64_MAX;
  /// Raises `first_offset` for single queues.
  std::map<message_queue, std::int64_t> first_offsets{};
  std::string tags{}; ///< as in a subscription
  std::string sql{};  ///< SQL92, on the properties
  std::string text{}; ///< a part of the decompressed body
  /// Is asked before tags, SQL and text, and may be asked twice. Null: any.
  std::function<bool(const received_message&)> accepts{};
};

/// A page ends at the first of these limits, but it always gets further than the one before it.
struct page_limits {
  std::int64_t count = INT64_MAX;   ///< of matches
  std::int64_t records = INT64_MAX; ///< examined, whether they match or not
  /// Received from brokers, plus the decompressed bodies of searched and matching messages.
  std::int64_t bytes = INT64_MAX;
  std::chrono::milliseconds time = std::chrono::milliseconds::max();
  std::int64_t requests = INT64_MAX; ///< for messages
};

/// For a page that somebody waits for.
inline constexpr page_limits interactive_page{100, 200'000, std::int64_t{128} << 20,
                                              std::chrono::seconds{3}};

/// A part of the list that could not be read.
struct list_gap {
  enum class cause : std::uint8_t {
    unreachable, ///< the broker is missing, does not respond, or refuses
    tier,
    corrupt,
    expired, ///< while they were listed, so they do not exist any more
    earlier, ///< a page before the given position had a gap
  };

  cause why = cause::unreachable;
  broker_name broker{};
  std::string problem{}; ///< a sentence that names the broker
  errc code = errc::broker_not_exist;
  std::optional<std::int64_t> missing_ms{}; ///< since when the broker is missing, if it is
};

/// How a page has ended.
struct page_end {
  enum class reason : std::uint8_t {
    last_page,
    count,  ///< there is another match
    budget, ///< there may be another match
  };

  reason why = reason::last_page;
  std::string next{};           ///< the position of the next page; empty after the last one
  wall_time_ms reached = 0;     ///< the store time at `next`
  std::int64_t count = 0;       ///< of this page's matches
  std::int64_t examined = 0;    ///< for this page
  std::vector<list_gap> gaps{}; ///< of all pages of this cursor so far

  bool is_last() const { return why == reason::last_page; }
  /// Whether the list has ended, and lacks no message that still exists.
  bool is_whole() const;
};

struct listed_message {
  received_message message; ///< it owns only its own record
  wall_time_ms due = 0;     ///< of a scheduled one
};

/// Merges the queues, key indexes or timers of all masters, in memory that does not grow with the
/// number of messages. A list of queues ends with the messages that were there at its start.
///
///     message_cursor cursor{requests_of(admin), {.topic = {"orders"}, .key = "customer-7"}};
///     const auto end = cursor.read({}, [](const listed_message& one) { ... });
///
/// Call it inside `result_of`. A broker that cannot be asked is a gap. It throws `refused` with
/// topic_not_exist, no_permission, subscription_parse_failed, no_name_server, and invalid_parameter
/// for an unknown broker, queue or position.
class message_cursor {
public:
  using visitor = std::function<void(const listed_message&)>;

  /// `position`: the `next` of a page of the same query; empty: the start.
  message_cursor(const cluster_questions& cluster, message_query query,
                 const std::string& position = {});
  ~message_cursor();

  /// Visits the matches of the next page. Without limits, that is the rest of the list.
  page_end read(const page_limits& limits, const visitor& visit);

  const std::vector<list_gap>& gaps() const;

  /// From now on, brokers leave out the scheduled messages that are due later.
  void limit_due(wall_time_ms end);

private:
  class merge;
  std::unique_ptr<merge> merge_;
};

/// Whether a list with these gaps lacks messages that still exist.
bool lacks_messages(const std::vector<list_gap>& gaps);

/// The gaps of brokers, tiers and disks, for results that name only brokers.
std::vector<unreachable_broker> unreachable_in(const std::vector<list_gap>& gaps);

/// For callers that cannot return a part. Throws `refused` if a broker or its tier could not be
/// asked.
void refuse_gaps(const std::vector<list_gap>& gaps);

} // namespace cafmq
