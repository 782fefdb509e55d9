#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "messages/codec/metadata_json.hpp"
#include "messages/codec/record.hpp"
#include "messages/ids.hpp"
#include "messages/storing.hpp"

namespace cafmq {

/// Counts the messages of one queue of timers or one delay level as a search would list them:
/// without recalls, recalled messages and those of deleted topics. It reads each unfinished record
/// once, when it is asked for a count, and keeps 24 bytes until that is finished.
class scheduled_counter {
public:
  /// As `store_view::read_records`.
  using record_reader = std::function<std::size_t(std::span<const queue_offset>,
                                                  const std::function<void(const record_view&)>&)>;
  /// What `store_view` and the deliverer know of the queue.
  struct source {
    queue_offset end;          ///< behind the last record that can be read
    topic_deletions deletions; ///< as of a moment after `end`
    /// The first unfinished offset from the given one on; `end` or more if there is none.
    std::function<queue_offset(queue_offset)> first_open;
    record_reader read_records;
  };

  /// What one call of `count` reads at most.
  static constexpr std::size_t reads_max = 16'384;

  /// `unfinished`: the number of unfinished records. Those that are not read yet count as scheduled
  /// messages.
  delayed_count count(const source& queue, std::int64_t unfinished);
  /// The last `count` has reached `reads_max`.
  bool has_backlog() const { return has_backlog_; }
  void finish(queue_offset offset);
  void finish_before(queue_offset end);

private:
  enum class entry_kind : std::uint8_t { scheduled, retry, recall, dropped, finished };
  struct entry {
    queue_offset offset;
    std::uint64_t name = 0;  ///< the hash of its `recall_name`
    std::uint32_t topic = 0; ///< a hash, too
    entry_kind kind = entry_kind::dropped;
    bool holds_key = false; ///< a deduplication key, so an earlier recall does not concern it
  };

  void drop_deleted(const source& queue);
  void read_new(const source& queue);
  void add(const record_view& record);
  void recount();

  std::vector<entry> entries_; ///< by offset
  queue_offset next_;
  topic_deletions deletions_; ///< that `entries_` reflect
  delayed_count counted_;     ///< of `entries_`
  bool is_changed_ = false;
  bool has_backlog_ = false;
};

} // namespace cafmq
