#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/store/sealed/pending_rules.hpp"
#include "messages/codec/timer_mark.hpp"

namespace cafmq {

/// Whether the record is a delayed or parked message whose topic was deleted, so that nobody will
/// get it.
bool waits_for_deleted_topic(const record_view& record, const topic_deletions& deletions);

/// The bytes that each topic has outside its own queues: delayed messages, open and parked
/// transactions, and unconsumed retries and dead letters. Only a record names its topic, so each
/// pending one is read once, and takes 24 bytes until it is finished. Nothing is stored. Any thread
/// may use it.
class pending_sizes {
public:
  /// What reading a record costs of a budget.
  static constexpr unit_budget units_per_record = 32;

  /// Until then, only timers and transactions are counted.
  void use_positions(const consumer_positions& consumers);
  /// Counts new records, and subtracts finished ones. False: the budget has ended, the disk does
  /// not answer, or another thread is at it; the next call continues.
  bool advance(const store_contents& contents, unit_budget& budget);
  /// Likewise, but it waits for another thread. True: all that is stored now is counted.
  bool catch_up(const store_contents& contents, unit_budget& budget);

  /// Records from here on are not counted yet. Below 0: the first pass is not complete.
  log_position counted_until() const { return {counted_until_.load()}; }
  std::int64_t bytes_of(std::string_view topic) const;
  std::map<topic_name, std::int64_t> all() const;
  bool has_limits() const;
  /// Whether this is a finished record of a topic that is deleted or has a size limit.
  bool has_expired(const record_view& record, const topic_deletions& deletions) const;

private:
  /// A topic, up to its deletion.
  struct owner {
    std::string topic;
    log_position first;
    std::int64_t bytes = 0;
    std::int64_t records = 0;
  };
  struct entry {
    queue_offset offset;
    wall_time_ms due = 0;
    std::int32_t bytes = 0; ///< 0: it is subtracted already
    std::uint32_t owner = 0;
  };
  /// A queue whose records belong to other topics.
  struct source {
    std::weak_ptr<const stored_queue> queue;
    std::int64_t version = 0;
    queue_offset next;
    std::deque<entry> open; ///< by offset; timers are a heap, with the earliest on top
  };
  struct pass;

  bool run_pass(const store_contents& contents, unit_budget& budget);
  bool advance(pass& now, const local_queue& name, source& one);
  std::optional<queue_offset> first_open(const pass& now, const local_queue& queue) const;
  bool subtract_finished(pass& now, bool is_timer, queue_offset first, source& one);
  bool read_new(pass& now, const local_queue& name, source& one);
  bool read_notes(pass& now, source& halves);
  void add(const pass& now, const record_view& record, source& to);
  void subtract(entry& one);
  void subtract_at(source& one, queue_offset offset);
  void clear(source& one);

  std::mutex pass_mutex_; // guards the next two, and is held while files are read
  std::map<local_queue, source> sources_;
  source notes_;

  mutable std::mutex mutex_; // guards what follows
  consumer_positions consumers_;
  std::vector<owner> owners_;
  std::vector<std::uint32_t> unused_owners_;
  std::map<std::string, std::uint32_t, std::less<>> by_topic_;
  timer_mark mark_;
  queue_offset first_open_half_;
  std::atomic<std::int64_t> counted_until_{-1};
};

} // namespace cafmq
