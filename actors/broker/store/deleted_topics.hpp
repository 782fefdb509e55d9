#pragma once

#include <caf/expected.hpp>
#include <mutex>
#include <string_view>

#include "actors/broker/store/store_directory.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// The topics that were deleted and whose messages the log still holds: a recovery must not enter
/// these again. Kept in config/deletedTopics.json, which no store of Apache's has. The writer's
/// alone, but for `shared`.
class deleted_topics {
public:
  explicit deleted_topics(store_directory& directory) : directory_(directory) {}

  /// Nothing where there is no file. Errors: io_error, store_corrupt.
  caf::expected<void> load();

  /// For any thread.
  topic_deletions shared() const {
    std::lock_guard lock{mutex_};
    return deletions_;
  }
  const topic_deletions& all() const { return deletions_; }
  /// Whether the record of `topic` at `position` went with its topic.
  bool covers(std::string_view topic, log_position position) const {
    return deletions_.covers(topic, position);
  }
  /// Where the log ended at the newest deletion; 0 when there is none.
  log_position newest() const;

  /// All messages of `topic` up to `log_end` are deleted; on the disk when it returns. Error:
  /// io_error; nothing has changed then.
  caf::expected<void> add(std::string_view topic, log_position log_end);
  /// For any thread: writes the file ahead, so that `add` needs no disk. Error: io_error.
  caf::expected<void> prepare(std::string_view topic, log_position log_end);
  /// The log is `begin`..`end` now: forgets what lies before it, and deletes nothing that will be
  /// written behind it. Error: io_error; nothing has changed then.
  caf::expected<void> confine(log_position begin, log_position end);
  /// Drops those that the log no longer has, in memory. Returns whether there were any.
  bool forget_before(log_position begin);
  /// For any thread. Error: io_error.
  caf::expected<void> save();

private:
  caf::expected<void> replace(topic_deletions changed);
  topic_deletions with_prepared(const topic_deletions& some) const;
  caf::expected<void> write(const topic_deletions& all);

  store_directory& directory_;
  std::mutex file_mutex_;
  mutable std::mutex mutex_; ///< for who changes them, and who is not the writer
  topic_deletions deletions_;
  topic_deletions prepared_; ///< in the file, and not added yet
};

} // namespace cafmq
