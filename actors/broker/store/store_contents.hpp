#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/broker/store/deleted_topics.hpp"
#include "actors/broker/store/indexes/consume_queue.hpp"
#include "actors/broker/store/indexes/key_index.hpp"
#include "actors/broker/store/indexes/recent_batches.hpp"
#include "actors/broker/store/indexes/repeat_index.hpp"
#include "actors/broker/store/log/damage_table.hpp"
#include "actors/broker/store/log/log_epochs.hpp"
#include "actors/broker/store/log/segmented_log.hpp"
#include "actors/broker/store/sealed/sealed_catalog.hpp"
#include "config/store_config.hpp"
#include "messages/codec/record.hpp"
#include "messages/compaction.hpp"
#include "messages/delay.hpp"
#include "messages/message.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

class light_queues;
class pending_sizes;
struct store_integrity;

/// A queue of the store: its units, and what the writer needs at hand for each message.
struct stored_queue {
  stored_queue(store_directory& directory, const local_queue& name, std::int64_t file_bytes);

  local_queue name;
  consume_queue units;
  std::int32_t key_seed; ///< Java hash of `topic#`, the front of every index key
  queue_offset next;     ///< offset of the next message; ahead of the units while a burst is open
  bool touched = false;  ///< has messages of the burst that is being entered

  // Each round of retention sets these, and any thread reads them (topic_expiry.hpp).
  std::atomic<std::int64_t> first_kept{-1};    ///< below 0: the first unit
  std::atomic<std::int64_t> first_readable{0}; ///< less while pops before `first_kept` are open
  std::atomic<std::int64_t> retention_ms{-1};  ///< below 0: not known yet
  std::atomic<std::int64_t> expired_until{0};  ///< `first_readable`, were it not compacted
  std::atomic<bool> is_compacted{false};
  std::atomic<std::int64_t> tier_first{-1}; ///< below 0: the tier has nothing of it

  /// `first_readable`, or the same by the topic's size limit.
  queue_offset first_unexpired() const {
    return {std::max(first_readable.load(), units.sizes.first_readable.load())};
  }

  // For the writer, so that a round of retention reads nothing while the start stays.
  std::array<std::pair<queue_offset, wall_time_ms>, 2> times_around_start{}; ///< time 0: unknown
  std::int64_t times_epoch = 0;     ///< another log epoch may have other messages there
  queue_offset counted_until;       ///< by `expired_bytes`
  std::uint64_t counted_series = 0; ///< its series at that time
};

/// Where the queue's messages end, to tell whether they precede a deletion of its topic. A queue
/// that has an offset and no unit was begun after all deletions before `log_begin`.
log_position end_in_log(const stored_queue& queue, log_position log_begin);

/// All queues of a store. The writer adds and removes, any thread finds. The lock is never held
/// while files change, because event loops and workers wait for it.
class queue_table {
public:
  queue_table(store_directory& directory, std::int64_t file_bytes)
      : directory_(directory), file_bytes_(file_bytes) {}

  /// Opens the queues of the consumequeue folder.
  caf::expected<void> load();
  std::shared_ptr<stored_queue> find(std::string_view topic, queue_id queue) const;
  std::shared_ptr<stored_queue> find_or_add(std::string_view topic, queue_id queue);
  std::vector<std::shared_ptr<stored_queue>> all() const;
  std::vector<std::shared_ptr<stored_queue>> of_topic(std::string_view topic) const;
  /// The first `count_max` of them that are not before `from`.
  std::vector<std::shared_ptr<stored_queue>>
  with_prefix(std::string_view prefix, const local_queue& from, std::size_t count_max) const;
  /// For the writer: the queues that were added or removed since the last call, and the watched
  /// ones that have changed.
  std::set<local_queue> take_changed() { return std::exchange(changed_, {}); }
  /// Until its next change.
  void watch(stored_queue& queue);
  /// For the writer.
  std::size_t size() const { return queues_.size(); }
  /// For the writer: visits the next `budget` queues, and clears `next` after the last one.
  void visit_next(std::optional<local_queue>& next, std::size_t budget,
                  const std::function<void(stored_queue&)>& visit) const;
  /// For the writer: it grows when a queue is added.
  std::uint64_t additions() const { return additions_; }
  /// Whether the topic has a queue, and so may have messages in the log.
  bool has(std::string_view topic) const;
  /// Removes all queues, with their files. Error: io_error.
  caf::expected<void> clear();
  /// Removes the queues of a topic that was deleted when the log ended at `log_end`, with their
  /// files; those that were made again since then stay. Error: io_error.
  caf::expected<void> remove_topic(std::string_view topic, log_position log_end,
                                   log_position log_begin);

  /// The same in three steps, of which any thread may do the second. The third takes back the
  /// queues whose files could not be removed. The topic gets no record in between.
  struct detached {
    std::vector<std::shared_ptr<stored_queue>> queues;
    std::string folder; ///< empty: it stays
  };
  detached detach_topic(std::string_view topic, log_position log_end, log_position log_begin);
  caf::expected<void> remove_files(detached& of);
  void attach(const detached& rest);

private:
  struct by_name {
    using is_transparent = void;
    using view = std::pair<std::string_view, std::int32_t>;
    static view of(const view& x) { return x; }
    static view of(const std::pair<std::string, std::int32_t>& x) { return {x.first, x.second}; }
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return of(a) < of(b);
    }
  };

  /// Another thread may remove its files afterwards.
  void note_removed(stored_queue& queue);
  caf::expected<void> remove_now(detached& queues);

  store_directory& directory_;
  std::int64_t file_bytes_;
  std::uint64_t additions_ = 0;
  std::set<local_queue> changed_;
  mutable std::shared_mutex mutex_;
  std::map<std::pair<std::string, std::int32_t>, std::shared_ptr<stored_queue>, by_name> queues_;
};

/// What the writer of a store and its readers share.
struct store_contents {
  store_contents(store_directory& place, const store_config& settings);

  /// For the writer: no record before this can be read.
  log_position oldest_position() const {
    const auto local = sealed.retained.files().empty()
                         ? log.begin()
                         : std::min(sealed.retained.begin(), log.begin());
    const bool may_have_catalog = has_tier() || queues.find(metadata_topic, catalog_queue_id);
    return may_have_catalog ? std::min(local, sealed.tier.catalog()->begin()) : local;
  }

  bool has_tier() const { return !opened_with.tiered_store_file_path.empty(); }

  /// Whether the log holds, or has held, anything but metadata.
  bool has_messages() const { return messages_end > 0 || damage.any(); }

  store_directory& directory;
  store_config config;            ///< the writer's, as it is in force
  const store_config opened_with; ///< for readers, which need no key that can change
  delay_levels delays;
  segmented_log log;
  sealed_catalog sealed;
  /// Another replica has copied retained records since the writer last looked.
  mutable std::atomic<bool> was_retained_read{true};
  queue_table queues;
  key_index index;
  repeat_index repeats;     ///< the writer's
  deleted_topics deletions; ///< the writer's
  log_epochs epochs;
  recent_batches batches;
  std::shared_ptr<light_queues> light;       ///< null unless enableLmq is or was set
  std::atomic<std::int64_t> log_end{0};      ///< behind the last record that consumers may see
  std::atomic<std::int64_t> copy_end{0};     ///< behind the last record that slaves may copy
  std::atomic<std::int64_t> messages_end{0}; ///< only metadata records follow
  std::atomic<wall_time_ms> newest_time{0};  ///< its store time
  std::atomic<bool> is_copy{false};          ///< of a master's log, which may be longer
  /// Whoever reads further behind the end of the log is sent to another member; 0: nobody is.
  std::int64_t old_reads_behind = 0;
  std::int64_t old_reads_member = 0;          ///< which one; set before anybody reads
  mutable damage_table damage;                ///< readers add what they find
  std::shared_ptr<store_integrity> integrity; ///< what readers and the scan have found
  std::shared_ptr<pending_sizes> pending;
  /// Records from here on were checked when the store was opened, or written since then.
  std::atomic<std::int64_t> checked_from{0};
  /// From here on the log differs from its master's, though its records look sound.
  std::atomic<std::int64_t> doubtful_from{INT64_MAX};
};

} // namespace cafmq
