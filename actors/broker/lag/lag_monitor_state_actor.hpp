#pragma once

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <deque>
#include <functional>
#include <map>

#include "actors/broker/lag/lag_monitor_actor.hpp"

// The inside of the lag monitor. lag_monitor_actor.cpp serves observers and collects publications,
// and lag_counting_actor.cpp turns those into lag.

namespace cafmq::lag_monitoring {

// Reminders to itself.
struct continue_query {
  std::uint64_t id = 0;
};
struct query_overdue {
  std::uint64_t id = 0;
};
struct continue_counting {};
struct check_read {};

} // namespace cafmq::lag_monitoring

CAFMQ_LOCAL_MESSAGE(cafmq::lag_monitoring::continue_query)
CAFMQ_LOCAL_MESSAGE(cafmq::lag_monitoring::query_overdue)
CAFMQ_LOCAL_MESSAGE(cafmq::lag_monitoring::continue_counting)
CAFMQ_LOCAL_MESSAGE(cafmq::lag_monitoring::check_read)

namespace cafmq::lag_monitoring {

using time_point = lag_tracker::time_point;
using lag_pointer = std::shared_ptr<const reported_group>;
using on_lag = std::function<void(const caf::expected<lag_pointer>&)>;

/// CAF searches an actor's open requests linearly, so no step takes more groups.
inline constexpr std::size_t groups_at_once = 256;

struct watched_group {
  group_name name;
  producer_group_handle producers{}; ///< null for a consumer group, which has the following
  lag_group_facts facts{};
  consumer_group_handle actor{}; ///< null: not found yet
  std::shared_ptr<const published_group> published{};
  lag_tracker tracker{};
  lag_pointer last{};
  time_point last_at{};

  std::vector<on_lag> waiting{};      ///< for the count that runs; empty: none does
  std::vector<on_lag> waiting_next{}; ///< came after that had begun
  std::optional<time_point> scans_until{};
};
using watched_pointer = std::shared_ptr<watched_group>;

/// A request of an observer. It goes on after an overdue response, for the next observer.
struct lag_query {
  std::function<void(const caf::expected<lag_snapshot>&)> respond; ///< null: it has
  bool fresh = false;
  std::chrono::milliseconds patience{};
  std::int64_t extensions = 0;
  bool has_advanced = false; ///< since `patience` began
  bool is_listing = false;
  std::vector<watched_pointer> groups{};
  std::vector<lag_pointer> results{}; ///< of the groups that were begun; null: none
  std::size_t open = 0;
  bool is_due = false; ///< `continue_query` is in the mailbox
};

struct monitor_state {
  static inline const char* name = "lag_monitor";

  lag_monitor_parts parts;
  std::map<std::pair<group_name, bool>, watched_pointer> groups; ///< true: consumers
  std::map<topic_name, lag_topic_facts> topics;
  std::map<std::uint64_t, lag_query> queries;
  std::uint64_t last_query = 0;
  std::size_t listings = 0; ///< among `queries`

  std::deque<watched_pointer> counting;
  std::optional<time_point> reading_since; ///< the cold reader has one request at a time
  bool is_counting_due = false;
  bool is_check_due = false;
};

using inbox = extended_handle<lag_monitor_handle, void(continue_query), void(query_overdue),
                              void(continue_counting), void(check_read)>;
using pointer = inbox::stateful_pointer<monitor_state>;

/// Calls `done` later, with the lag of what the group has published by now.
void count_lag(pointer self, const watched_pointer& group, on_lag done);
void count_next(pointer self);
void check_reading(pointer self);

} // namespace cafmq::lag_monitoring
