#pragma once

#include <map>
#include <optional>
#include <utility>

#include "actors/broker/store/sealed/pending_rules.hpp"
#include "messages/admin.hpp"

namespace cafmq {

struct topic_backlog {
  std::int64_t bytes = 0;
  group_name slowest{}; ///< in the queue with the most bytes; empty: no group reads it
};

/// What counts for a refusal: the topic's messages that some group has not consumed, and that no
/// tier has. A queue that is not counted within the budget adds nothing.
topic_backlog backlog_of(const store_contents& contents, const consumer_positions& consumers,
                         const topic_name& topic, unit_budget& budget);

/// Keeps topics within their size limits by moving the starts of their queues, oldest message
/// first. It passes an unconsumed message only if the topic's policy says so. Each replica derives
/// the starts from its own queues, so nothing is stored. For the writer.
class size_expiry {
public:
  /// Continues the pass over the limited topics, or begins one. False: the pass has ended.
  bool advance(const store_contents& contents, const consumer_positions& consumers,
               unit_budget budget);
  /// The unread messages that have expired since the last call, by topic.
  std::vector<store_alert> take_dropped() { return std::exchange(dropped_, {}); }

private:
  struct applied_limit {
    size_limit limit;
    std::int64_t versions = -1; ///< the sum of its queues' `queue_sizes::version`
    bool is_repeating = false;  ///< it finds starts again whose losses were reported before
  };

  void release_unlimited(const store_contents& contents, const consumer_positions& consumers);
  void apply(const store_contents& contents, const consumer_positions& consumers,
             const topic_name& topic, const size_limit& limit, unit_budget& budget);
  void note_dropped(const consumer_positions& consumers, const local_queue& queue,
                    queue_offset begin, queue_offset end);

  std::map<topic_name, applied_limit> applied_;
  std::optional<topic_name> next_; ///< nullopt: between passes
  bool has_passed_ = false;
  std::vector<store_alert> dropped_; ///< one for each topic
};

} // namespace cafmq
