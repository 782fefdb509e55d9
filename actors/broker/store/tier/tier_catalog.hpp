#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "messages/log_extent.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// Of the metadata topic.
inline constexpr queue_id catalog_queue_id{1};

/// What lies before `end`, a log position or a sequence number, has been obsolete since `time`.
struct obsolete_mark {
  std::int64_t end = 0;
  wall_time_ms time = 0;

  bool operator==(const obsolete_mark&) const = default;
};

/// Where the messages of a queue begin, as in `tier_queue`.
struct tier_start {
  queue_offset first{};
  log_position since{};
  wall_time_ms first_time = 0;

  bool operator==(const tier_start&) const = default;
};

/// The messages of one queue that the tier has. Expired ones lie before `first` until their objects
/// are given up for deletion, so `first` may equal `end`.
struct tier_queue {
  struct gap {
    queue_offset begin;
    queue_offset end;

    bool operator==(const gap&) const = default;
  };

  local_queue queue;
  queue_offset first{};
  queue_offset end{};
  log_position since{};        ///< where the first range begins that counts for it
  log_position last{};         ///< of the newest record
  wall_time_ms first_time = 0; ///< no message is older
  wall_time_ms last_time = 0;
  std::vector<gap> gaps{};              ///< corrupt at the upload
  std::vector<obsolete_mark> expired{}; ///< by position; empty: no expired message waits
  tier_start expired_from{};            ///< counts only with `expired`

  tier_start start() const { return {first, since, first_time}; }
  /// With the expired messages that wait.
  tier_start kept() const { return expired.empty() ? start() : expired_from; }

  /// The first offset from `from` on that the tier has; INT64_MAX: none.
  queue_offset next_present(queue_offset from) const;
  bool has(queue_offset offset) const { return next_present(offset) == offset; }
  bool operator==(const tier_queue&) const = default;
};

/// A range of the log that was uploaded as one index object and some data objects.
struct tier_range {
  log_position begin;
  log_position end;
  std::string name{}; ///< the front of its objects' names
  wall_time_ms oldest = 0;
  wall_time_ms newest = 0;
  std::int64_t table_bytes = 0;
  std::int64_t pages = 1;
  std::int64_t index_bytes = 0;
  std::vector<std::int64_t> object_bytes{}; ///< 0: all its messages have expired
  bool needs_review = false;                ///< more of its objects may have expired
  std::string new_index{};                  ///< the index that has replaced a lost one

  std::string index_name() const { return new_index.empty() ? name + "-index" : new_index; }
  std::string object_name(std::int64_t number) const { return name + "-" + std::to_string(number); }
  bool operator==(const tier_range&) const = default;
};

/// A queue of a deleted topic, whose objects wait for their deletion.
struct deleted_queue {
  local_queue queue;
  log_position since{};
  log_position last{};
  wall_time_ms time = 0;

  bool operator==(const deleted_queue&) const = default;
};

/// An object or a lineage that has been obsolete since `time`.
struct obsolete_name {
  std::string name;
  wall_time_ms time = 0;

  bool operator==(const obsolete_name&) const = default;
};

/// What the tier holds. It grows with the ranges plus the queues, not with their product, so each
/// change is logged as a whole catalog (decision 0032).
struct tier_catalog {
  std::int64_t sequence = 0; ///< 0: there is none yet
  std::string writer{};      ///< differs for each master and master epoch
  wall_time_ms time = 0;
  // The log that it was written to, and a position shortly before its record.
  std::string log_id{};
  log_epoch epoch{};
  log_position position{};
  /// The folders of its objects. The last is its own; the others are inherited from an original.
  std::vector<std::string> lineages{};
  wall_time_ms restored_at = 0; ///< the setting when the lineage began
  log_position uploaded_until{};
  /// It lists all that the tier has from before this position.
  log_position complete_until{};
  std::vector<tier_queue> queues{}; ///< sorted
  std::vector<tier_range> ranges{}; ///< in log order
  // Release 1.2 lacks the rest.
  std::int64_t established = 0; ///< the first catalog that reached the location; 0: none has
  std::vector<obsolete_mark> superseded{}; ///< by sequence number: catalogs, and failed uploads
  std::vector<deleted_queue> deleted{};
  std::vector<obsolete_name> replaced{}; ///< objects that were written again under another name
  std::vector<obsolete_name> granted{};  ///< other lineages in which this one may delete
  std::vector<std::string> given_up{};   ///< sorted; readers skip what these objects lack

  const tier_queue* find(const local_queue& queue) const;
  /// The ranges that overlap `first`..`last`, both included.
  std::span<const tier_range> ranges_of(log_position first, log_position last) const;
  log_position begin() const { return ranges.empty() ? uploaded_until : ranges.front().begin; }
  std::int64_t bytes() const;
  std::int64_t objects() const;
  bool operator==(const tier_catalog&) const = default;
};

/// The copy in the bucket, from which a broker can be rebuilt.
struct saved_catalog {
  std::string name;
  tier_catalog catalog{};
  std::string metadata{}; ///< a snapshot, as `encode_metadata_change` writes it
};

class tier_health;

/// What the threads of a store share about its tier.
class tier_state {
public:
  tier_state();

  /// The newest confirmed one.
  std::shared_ptr<const tier_catalog> catalog() const {
    const std::lock_guard lock{mutex_};
    return catalog_;
  }
  void set_catalog(tier_catalog next) {
    auto fresh = std::make_shared<const tier_catalog>(std::move(next));
    const std::lock_guard lock{mutex_};
    catalog_.swap(fresh);
  }
  tier_health& health() const { return *health_; }

  /// The catalog is older than the log's beginning, so a missing message may not have expired.
  std::atomic<bool> is_incomplete{false};
  std::atomic<std::int64_t> writes{0}, written_bytes{0}, reads{0}, read_bytes{0};
  std::atomic<std::int64_t> removals{0}, failures{0}, cache_bytes{0};

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const tier_catalog> catalog_ = std::make_shared<tier_catalog>();
  std::shared_ptr<tier_health> health_;
};

} // namespace cafmq
