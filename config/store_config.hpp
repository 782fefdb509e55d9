#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "messages/delay.hpp"

namespace cafmq {

enum class flush_disk_type : std::uint8_t {
  sync_flush,  ///< a send is answered when the disk has it
  async_flush, ///< a send is answered when the operating system has it
};

/// A retention that is not set: only consumed messages expire (retention_time.hpp).
inline constexpr std::chrono::hours no_retention{-1};

/// The part of `store_config` that says when messages are deleted.
struct retention_config {
  /// How long segments are kept, at which hours (`04`, several with `;`) they go, how
  /// often it is looked.
  std::chrono::hours file_reserved_time = no_retention;
  std::string delete_when = "04";
  std::chrono::milliseconds clean_resource_interval{10'000};
  std::int32_t delete_file_batch_max = 10;
  /// Disk use in percent: above the first expired files go at any hour, above the second the oldest
  /// go unexpired, if that is enabled, above the third sends are refused until it drops.
  std::int32_t disk_max_used_space_ratio = 75;
  std::int32_t disk_space_clean_forcibly_ratio = 85;
  std::int32_t disk_space_warning_level_ratio = 90;
  bool clean_file_forcibly_enable = false; ///< RocketMQ: true
  /// How long dead letters are kept, if that is longer than `file_reserved_time`.
  std::chrono::hours dead_letter_reserved_time = no_retention;
};

/// The part of `store_config` for tiered storage.
struct tier_config {
  /// The tier: `s3://bucket/prefix` or a folder; empty: there is none.
  std::string tiered_store_file_path;
  /// With a tier, the total retention of topics without their own; at least `file_reserved_time`.
  std::chrono::hours tiered_store_file_reserved_time = no_retention;
  std::int64_t tiered_store_cache_bytes = std::int64_t{128} * 1024 * 1024;
  /// How long an object stays after its messages have expired or were deleted.
  std::chrono::milliseconds tiered_store_delete_delay{3'600'000};
  /// Setting it at run time sets `tiered_store_delete_grant`; it has no other effect.
  bool tiered_store_delete_inherited = false;
  /// `LINEAGE:OTHER,...`: the store of that lineage may delete in the folders of the others.
  std::string tiered_store_delete_grant{};
  /// Objects whose messages are skipped if they cannot be read: names, or `FIRST..LAST` uploads.
  std::string tiered_store_give_up{};
  /// A message is uploaded within this time; 0: when its segment is full.
  std::chrono::milliseconds tiered_store_upload_interval{0};
};

/// A broker's store. JSON section `store`, keys as in RocketMQ's MessageStoreConfig.
struct store_config : retention_config, tier_config {
  /// Where it lives. Empty: as `node_config::in_memory` says.
  std::string store_path_root_dir;
  flush_disk_type flush_disk = flush_disk_type::sync_flush;
  /// File sizes in bytes. A store must be reopened with the sizes it was written with.
  std::int64_t mapped_file_size_commit_log = 1'073'741'824;
  std::int64_t mapped_file_size_consume_queue = 6'000'000; ///< a multiple of 20
  std::int32_t max_hash_slot_num = 5'000'000;
  std::int32_t max_index_num = 20'000'000;
  bool message_index_enable = true;
  /// ASYNC_FLUSH: how often dirty pages are written, how many there must be, and how often
  /// regardless.
  std::chrono::milliseconds flush_interval_commit_log{500};
  std::int32_t flush_commit_log_least_pages = 4;
  std::chrono::milliseconds flush_commit_log_thorough_interval{10'000};
  std::chrono::milliseconds flush_consume_queue_thorough_interval{60'000};
  /// SYNC_FLUSH: a send whose sync takes longer is answered FLUSH_DISK_TIMEOUT.
  std::chrono::milliseconds sync_flush_timeout{5'000};
  /// Largest body in bytes; a whole record may be 64 KiB larger.
  std::int32_t max_message_size = 4 * 1024 * 1024;
  /// Bytes of sends that may wait for the log at once; beyond it errc::system_busy.
  std::int64_t send_bytes_in_flight_max = 256 * 1024 * 1024;
  bool check_crc_on_recover = true;
  /// The background scan: its rate, where 0 turns it off, and the least time between two starts.
  std::int64_t scan_bytes_per_second = std::int64_t{8} * 1024 * 1024;
  std::chrono::milliseconds scan_interval{60'000};
  /// Most units examined in one pull, in bytes of 20 each (RocketMQ: 16 000 = 800 units).
  std::int32_t max_filter_message_size = 16'000;
  /// Most messages a key query returns.
  std::int32_t max_msgs_num_batch = 64;
  /// Each takes up to 32 bytes of memory on each replica.
  std::int64_t deduplication_keys_max = 50'000'000;
  /// How long messages wait on each delay level.
  std::string message_delay_level{delay_levels::usual};
  /// A message may ask for a delivery time up to so far ahead.
  std::chrono::seconds timer_max_delay{3 * 24 * 3'600};
  /// Once this store has been backed up, a last backup older than this is a problem; 0: never.
  std::chrono::hours backup_age_max{48};
  /// When the store was last restored, and when that backup was made; 0: it never was.
  std::int64_t restored_at_ms = 0;
  std::int64_t restored_from_ms = 0;
  /// Light message queues need both switches.
  bool enable_lmq = false;
  bool enable_multi_dispatch = false;
  std::int32_t max_lmq_consume_queue_num = 2'000'000;
};

} // namespace cafmq
