#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/rules/selection_index.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/consuming.hpp"
#include "messages/message.hpp"
#include "messages/queue_bounds.hpp"
#include "messages/replication.hpp"

namespace cafmq {

struct record_view;

struct found_messages;
struct query_messages;
struct topic_usage;

class property_filter;
class tier_access;
class tier_state;
struct store_contents;

/// The reading side of a store, for any thread. Shows what is published: written, indexed and,
/// under SYNC_FLUSH, synced.
///
/// Functions with a `tier_access` also read the tier, and have the error service_not_available
/// where they need it and cannot.
class store_view {
public:
  explicit store_view(std::shared_ptr<const store_contents> contents)
      : contents_(std::move(contents)) {}

  /// Zeros for a queue that has never had a message. In an ordinary topic the minimum does not
  /// count retained messages, which only the groups that popped them still need.
  queue_bounds bounds(const local_queue& queue) const;
  /// The same without the times, which needs no disk.
  queue_bounds offsets(const local_queue& queue) const;
  /// Where the queue's next message will go, without a look at any message. Consumers may not see
  /// all before it yet.
  queue_offset max(const local_queue& queue) const;
  /// Behind the last message that consumers may see.
  queue_offset shown_max(const local_queue& queue) const;
  /// Messages from `request.from` on, as many as its limits and the examined limit
  /// (maxFilterMessageSize) allow; waits for nothing. Where the log lost its end since the epoch of
  /// `request.history`, an offset behind what was kept is answered with history_changed. The
  /// answer's history has the topic of the request's. `condition`: what the request's filter says
  /// on properties; null: nothing. Error: io_error.
  caf::expected<pulled_messages> read(const local_pull& request,
                                      const property_filter* condition = nullptr,
                                      tier_access* tier = nullptr) const;
  /// The same where it needs no disk; nullopt where it might, or where reading failed: then it is
  /// the cold reader's.
  std::optional<pulled_messages> read_resident(const local_pull& request) const;
  /// Whether `read` may wait for the disk, or has to look into messages: what was written since the
  /// store was opened, and not long ago, is in the system's memory.
  bool is_cold(const local_pull& request) const;
  /// The offset for a time, within min..max (RocketMQ 5: ConsumeQueue.getOffsetInQueueByTime).
  queue_offset search(const local_queue& queue, wall_time_ms time, time_boundary boundary) const;
  caf::expected<queue_offset> search(const search_offset& request, tier_access& tier) const;
  /// When a message was stored; 0 where there is none, or where the disk has damaged it.
  /// For the tier it may be the time of an earlier message.
  wall_time_ms store_time(const local_queue& queue, queue_offset offset,
                          tier_access* tier = nullptr) const;
  /// The position and the body of a record, also of one that consumers cannot see yet. nullopt: it
  /// has expired or is corrupt.
  std::optional<std::pair<log_position, std::string>> read_body(const local_queue& queue,
                                                                queue_offset offset) const;
  /// False: the log has never held anything but metadata. Cheap.
  bool has_messages() const;
  /// The record that begins at `position`, which may come from a client. Errors:
  /// message_not_found, message_damaged, io_error.
  caf::expected<found_messages> view_message(log_position position,
                                             tier_access* tier = nullptr) const;
  /// Records whose key has the hash of `query.key`, ascending. Error: io_error.
  caf::expected<found_messages> query(const query_messages& query,
                                      tier_access* tier = nullptr) const;
  tier_state& tier() const;
  std::vector<local_queue> queues() const;
  /// The highest id of the topic's queues that have had messages, plus one.
  std::int32_t queue_count(const topic_name& topic) const;
  /// Without the limit. May wait for the disk.
  topic_usage usage(const topic_name& topic) const;
  /// Calls `visit` with the offsets and tags codes of a queue's units from `from` on. Returns the
  /// offset to continue from: the end, unless the disk does not answer.
  queue_offset codes(const local_queue& queue, queue_offset from,
                     const std::function<void(queue_offset, std::int64_t)>& visit) const;
  /// Calls `visit` with the records at these ascending offsets, and returns how
  /// often. It stops before one that is unconfirmed, corrupt or expired. May wait for the disk.
  std::size_t read_records(const local_queue& queue, std::span<const queue_offset> offsets,
                           const std::function<void(const record_view&)>& visit) const;
  /// May wait for the disk.
  selected_offsets scan_selection(const selection_scan& scan) const;
  /// Topics that were deleted, while the log still has messages of them.
  topic_deletions deletions() const;

  /// Grows when the log may have lost its end: see `queue_history`. Cheap.
  std::int64_t log_epoch() const;
  /// When the newest message was stored; 0: there is none. It never goes back, whatever the clock
  /// does.
  wall_time_ms newest_time() const;
  /// When the oldest message was stored; 0: there is none, or it is damaged. May wait for the disk.
  wall_time_ms oldest_time() const;
  /// The log is a copy of a master's, which may be longer.
  bool is_copy() const;
  /// The first offset of the queue that may stand for another message now than it did in log epoch
  /// `epoch`; the queue's maximum when none does, or when the epoch is 0, unknown. An offset that
  /// was noted in that epoch is worth `min` of itself and this. May read a few units from the disk.
  queue_offset first_rewritten(const local_queue& queue, std::int64_t epoch) const;
  /// The end of the queue when the log ended at `position`. A power cut may keep a record and
  /// destroy earlier ones that it refers to; their offsets then go to new messages, from this one
  /// on. May read a few units from the disk.
  queue_offset end_before(const local_queue& queue, log_position position) const;

  /// Of those that have messages. It visits all of them.
  std::int64_t light_queue_count() const;
  /// The `light_tag`s of the light queues that have grown between two `queue_advanced` of
  /// `all_light_queues`.
  std::vector<std::uint64_t> grown_light_queues(queue_offset from, queue_offset to) const;

  // For members that copy the log; see log_reader.hpp.
  log_extent extent() const;
  log_position confirmed_end() const; ///< consumers may see what lies before
  followed_log compare(const log_extent& with) const;
  caf::expected<log_piece> read_log(log_position from, std::int32_t bytes_max) const;
  caf::expected<log_piece> read_records(log_position begin, log_position end) const;
  /// Retained records of expired segments. Error: message_not_found, if there are none.
  caf::expected<log_piece> read_retained(log_position begin, log_position end) const;
  /// Whether `read_log` may wait for the disk.
  bool is_log_cold(log_position from) const;
  /// The damaged places of the log: begin and end of each.
  std::vector<std::pair<log_position, log_position>> damage() const;

  /// As the last round of retention has applied it; nullopt: none has yet.
  std::optional<std::chrono::milliseconds> retention(const local_queue& queue) const;

private:
  std::shared_ptr<const store_contents> contents_;
};

} // namespace cafmq
