#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "actors/broker/metadata_store/checkpoint_files.hpp"
#include "actors/broker/metadata_store/metadata_replay.hpp"

namespace cafmq {

/// How a replica's tables relate to the metadata records of its log (decision 0029).
///
/// They are *exact* if a replay of the log gives them. A master whose tables are not appends a
/// snapshot, and a slave replays its log. They are *foreign* if they come from a program that does
/// not write the log, such as Apache's broker: the log is then older than they are.
class metadata_history {
public:
  /// Changes in the log up to this size are not worth a snapshot.
  static constexpr std::size_t replay_bytes_min = std::size_t{256} * 1024;

  explicit metadata_history(metadata_log log = {}) : log_(std::move(log)) {}

  /// At a start, with the tables as the files have them. A file counts if it is foreign, or if
  /// nothing was appended since it was written. Otherwise the log does. Files that the log has
  /// overruled are noted as changed.
  void open(metadata_tables& tables, checkpoint_files& files);

  bool has_log() const { return static_cast<bool>(log_.end); }
  bool has_messages() const { return has_log() && log_.has_messages(); }
  bool is_leading() const { return is_leading_; }
  /// Whether the tables have changes that only the files can keep.
  bool is_ahead() const { return is_ahead_; }
  /// For a checkpoint of the tables; nullopt: the log does not count.
  std::optional<log_mark> mark() const;
  /// As in `log_description`.
  queue_offset valid_snapshot() const;

  /// The tables were changed by this entry.
  void note(metadata_entry entry);
  /// They were changed in another way.
  void note_unlogged();
  /// They were replaced by the foreign ones of another replica.
  void note_foreign();

  // -- a master -----------------------------------------------------------------------------------

  /// Before this replica leads or acts: applies what is left. True: the tables may have changed.
  bool take_over(metadata_tables& tables);
  void set_leading(bool is_leading);

  /// For a follower, or before segments expire: asks for a snapshot if a replay would not give the
  /// tables, or would start before `kept_from`.
  void require_replay(log_position kept_from = {});
  /// Asks for a snapshot if there are corrupt bytes behind the last one.
  void watch_damage();
  bool is_append_due() const { return is_leading_ && (is_ahead_ || !pending_.empty()); }

  struct append {
    queue_offset first;
    std::vector<std::string> bodies;
    bool is_snapshot = false;
  };
  /// The records for all that was noted, and then for `more`, which is not applied yet. Pre: it
  /// leads. `end_append` must follow before the tables change.
  append begin_append(const metadata_tables& tables, const metadata_change& more);
  /// Returns the bytes by which changes have made the log grow.
  std::size_t end_append(const append& done, bool is_written);

  // -- a slave ------------------------------------------------------------------------------------

  /// The log is valid from a snapshot at this offset or a later one.
  void follow(queue_offset snapshot) { master_snapshot_ = snapshot; }

  struct progress {
    bool is_replayed = false;  ///< anything may have changed
    metadata_change entries{}; ///< else these were applied
    std::size_t bytes = 0;
    bool lists_definitions = true; ///< `entries` has all changes of topics and groups
  };
  /// Applies new records, and undoes those that the log has lost.
  progress catch_up(metadata_tables& tables);

private:
  bool is_truncated() const;
  bool apply_new(metadata_tables& tables, progress& done);
  bool replay_into(metadata_tables& tables);

  metadata_log log_;
  metadata_cursor cursor_;
  bool is_leading_ = false;
  bool is_exact_ = false; ///< never after a start, because no file has all owners of queues
  bool is_foreign_ = false;
  bool is_ahead_ = false;
  bool has_skipped_ = false; ///< the last replay met corrupt records, which may be repaired now
  metadata_change pending_;  ///< noted, and not appended yet
  bool had_pending_ = false; ///< when the append in flight began
  std::optional<queue_offset> master_snapshot_;
};

} // namespace cafmq
