#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "actors/broker/store/store_contents.hpp"
#include "messages/send_result.hpp"

namespace cafmq {

/// For the writer: publishes the newest catalog of the log, and notes its start in each queue.
/// `end` is always the confirmed end of the catalog's queue.
class catalog_tracker {
public:
  explicit catalog_tracker(std::shared_ptr<store_contents> contents)
      : contents_(std::move(contents)) {}

  /// In one step. Returns whether there is another catalog.
  bool refresh(queue_offset end);
  /// After the log has changed otherwise than by growing.
  void reload(queue_offset end);
  /// For queues that were added since.
  void apply_again();

  /// `refresh` in parts: any thread runs the result, which reads and decodes the catalog. Null:
  /// there are no new records, or a refresh is in progress.
  std::function<void()> begin_refresh(queue_offset end);
  /// Publishes what that has read, if it has ended.
  bool take_read();
  /// The records may have been truncated.
  void cancel_read() { read_ = nullptr; }
  /// Older records have arrived, so the next refresh searches again.
  void rewind() {
    cancel_read();
    end_ = {};
  }
  /// Applies the published catalog to `budget` more queues. Returns whether some are left.
  bool advance(std::size_t budget);
  /// Retention must not begin a round meanwhile.
  bool is_refreshing() const { return read_ != nullptr || next_.has_value(); }
  /// The catalog that `advance` is replacing; null: none.
  const std::shared_ptr<const tier_catalog>& former() const { return former_; }

  /// Whether a queue begins in the tier. Each call checks one more slice, until it finds one.
  bool has_needed_queue() const;

  queue_offset first_record() const { return first_; }
  queue_offset read_until() const { return end_; }
  /// Of its last record; below 0 once that is confirmed.
  log_position position() const { return position_; }
  void confirm(log_position end) {
    if (position_ < end) position_ = {-1};
  }
  std::int64_t bytes() const { return bytes_; }
  std::int64_t objects() const { return objects_; }
  /// Whether the catalog came with a copy of the directory.
  bool is_restored() const { return is_restored_; }
  void set_restored(bool is) { is_restored_ = is; }

private:
  struct read;

  void apply(const tier_catalog& catalog, stored_queue& queue) const;

  std::shared_ptr<store_contents> contents_;
  queue_offset first_ = no_offset;
  queue_offset end_;
  log_position position_{-1};
  std::int64_t bytes_ = 0, objects_ = 0;
  bool is_restored_ = false;
  mutable std::size_t next_checked_ = 0; ///< by `has_needed_queue`

  std::shared_ptr<read> read_;
  std::optional<local_queue> next_;
  std::shared_ptr<const tier_catalog> former_;
};

} // namespace cafmq
