#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/broker/shared/persistent_map.hpp"
#include "actors/broker/store/clock_jumps.hpp"
#include "actors/broker/store/store_directory.hpp"
#include "messages/log_extent.hpp"
#include "messages/message.hpp"

namespace cafmq {

inline constexpr const char* manifest_path = "manifest";

/// What was on disk at a checkpoint. A store may hold more. If it holds less, a file was lost or
/// replaced by an older copy.
struct store_checkpoint_contents {
  struct queue_range {
    local_queue queue;
    queue_offset min;
    log_position min_position;
    queue_offset max;
    log_position end_position;

    bool operator==(const queue_range&) const = default;
  };

  log_position last_record;
  log_position end; ///< of that record; 0: nothing is known
  persistent_map<local_queue, queue_range> queues;
  std::vector<log_position> index_ends; ///< the newest record of each index file

  bool operator==(const store_checkpoint_contents&) const = default;
};

/// cafmq backup create writes the time of each backup into this file of the store.
inline constexpr const char* last_backup_path = "lastBackup";

/// The drops of one kind that an operator may not have seen yet.
struct recent_drop {
  std::int64_t messages = 0;
  wall_time_ms time = 0; ///< of the last one
  std::string sentence;

  bool operator==(const recent_drop&) const = default;
};
using recent_drops = std::map<std::int64_t, recent_drop>; ///< by `store_alert::type`

/// What a store must contain, so that a start notices a missing file. Other brokers ignore it.
struct store_manifest {
  /// As `acknowledged`: the broker acknowledges whatever it stores.
  static constexpr log_position everything{INT64_MAX};

  log_position begin;               ///< of the log
  wall_time_ms oldest_modified = 0; ///< when the first segment was written last
  log_position acknowledged;        ///< producers may have had SEND_OK for all before it
  std::string fingerprint;          ///< of the directory
  store_checkpoint_contents synced;
  std::vector<log_position> retained; ///< the files
  std::set<std::string> metadata_files;
  std::vector<clock_jump> clock_jumps;
  // Second copies, from which their own files are restored.
  std::vector<log_epoch> epochs;
  std::vector<topic_deletion> deletions;

  /// How far each retained file reaches. An older copy of a merged one ends earlier.
  std::map<log_position, log_position> retained_ends{};
  recent_drops drops{};
  bool lacks_keys = false; ///< the store has run without messageIndexEnable
  /// Where the store was when it last had the right to delete the objects of its tier.
  std::string place{};
  /// No record before it has a `repeat_mark` that still counts. nullopt: none at all has.
  std::optional<log_position> marked_from{};

  bool operator==(const store_manifest&) const = default;
};

/// A line with the CRC of the rest, then one line per item: a keyword and its values.
std::string write_manifest(const store_manifest& manifest);
/// nullopt if the text is damaged. Unknown keywords are ignored.
std::optional<store_manifest> read_manifest(std::string_view text);

/// The file. Several threads of the store save it; the later version wins.
class manifest_file {
public:
  explicit manifest_file(store_directory& directory) : directory_(directory) {}

  /// For the writer: the version of a manifest that is made now.
  std::int64_t next_version() { return ++last_version_; }
  /// Error: io_error; the file is unchanged then.
  caf::expected<void> save(const store_manifest& manifest, std::int64_t version);
  /// For a manifest that promises less than the file does: if it cannot be written, the file is
  /// removed. Error: io_error.
  caf::expected<void> save_or_remove(const store_manifest& manifest, std::int64_t version);
  caf::expected<void> save_or_remove(const store_manifest& manifest) {
    return save_or_remove(manifest, next_version());
  }

private:
  store_directory& directory_;
  std::int64_t last_version_ = 0;
  std::mutex mutex_;
  std::int64_t saved_version_ = 0;
};

/// The names of the metadata files that exist. The metadata store adds to it from its own thread.
class metadata_roster {
public:
  /// Whether it is new.
  bool add(const std::string& name) {
    const std::lock_guard lock{mutex_};
    return names_.insert(name).second;
  }
  std::set<std::string> names() const {
    const std::lock_guard lock{mutex_};
    return names_;
  }

private:
  mutable std::mutex mutex_;
  std::set<std::string> names_;
};

/// The refusal to start without a file. `what` continues the sentence after the path.
caf::error incomplete_store(const store_directory& directory, const std::string& path,
                            const std::string& what);

} // namespace cafmq
