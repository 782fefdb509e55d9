#include "config/field_builder.hpp"

namespace cafmq::detail {

namespace {

using config = store_config;

void add_files(field_builder<config>& f) {
  f.text("storePathRootDir", &config::store_path_root_dir,
         "The store's directory. Empty: cafmq-data/broker-PORT in the working directory.");
  f.number("mappedFileSizeCommitLog", &config::mapped_file_size_commit_log, "bytes", 4'096, tib,
           "Size of a commit log file. It cannot be changed for an existing store.");
  f.number("mappedFileSizeConsumeQueue", &config::mapped_file_size_consume_queue, "bytes", 20,
           int32_max, "Size of a consume queue file, a multiple of 20.");
  f.number("maxHashSlotNum", &config::max_hash_slot_num, "", 1, 500'000'000,
           "Hash slots of an index file.");
  f.number("maxIndexNum", &config::max_index_num, "", 2, 500'000'000, "Entries of an index file.");
  f.flag("messageIndexEnable", &config::message_index_enable,
         "Index messages by their keys. When off, they cannot be found by key.");
  f.flag("enableLmq", &config::enable_lmq, "Serve light message queues (%LMQ%) to consumers.");
  f.flag("enableMultiDispatch", &config::enable_multi_dispatch,
         "With enableLmq, index a message in each light queue that its property "
         "INNER_MULTI_DISPATCH names. Without both, such a message is refused.");
  f.number("maxLmqConsumeQueueNum", &config::max_lmq_consume_queue_num, "", 1, 100'000'000,
           "Maximum number of light queues, and of the offsets that %LMQ% groups keep in them.");
}

void add_flushing(field_builder<config>& f) {
  f.choice(
    "flushDiskType", &config::flush_disk, {"SYNC_FLUSH", "ASYNC_FLUSH"},
    "SYNC_FLUSH acknowledges a send when it is on disk, on the slaves too. ASYNC_FLUSH does when "
    "it is in the page cache: faster, but a power failure can lose the newest messages.");
  f.number("flushIntervalCommitLog", &config::flush_interval_commit_log, "ms", 1, day_ms,
           "ASYNC_FLUSH: how often the log is synced.");
  f.number("flushCommitLogLeastPages", &config::flush_commit_log_least_pages, "pages", 0, 1'000'000,
           "ASYNC_FLUSH: the log is not synced while fewer pages of 4 KiB are new.");
  f.number("flushCommitLogThoroughInterval", &config::flush_commit_log_thorough_interval, "ms", 1,
           day_ms, "ASYNC_FLUSH: after this time the log is synced in any case.");
  f.number("flushConsumeQueueThoroughInterval", &config::flush_consume_queue_thorough_interval,
           "ms", 1, day_ms, "After this time consume queues are synced in any case.");
  f.number("syncFlushTimeout", &config::sync_flush_timeout, "ms", 1, day_ms,
           "SYNC_FLUSH: a send whose sync takes longer returns FLUSH_DISK_TIMEOUT.");
}

void add_limits(field_builder<config>& f) {
  f.number("maxMessageSize", &config::max_message_size, "bytes", 1, 1'073'741'824,
           "Maximum body size; a whole record may be 64 KiB larger.");
  f.number("sendBytesInFlightMax", &config::send_bytes_in_flight_max, "bytes", 1, tib,
           "Maximum bytes of sends waiting for the log; further ones are refused (system busy).");
  f.number("maxFilterMessageSize", &config::max_filter_message_size, "bytes", 20, int32_max,
           "Maximum consume queue bytes, 20 per message, that one pull scans.");
  f.number("maxMsgsNumBatch", &config::max_msgs_num_batch, "", 1, 100'000,
           "Maximum number of messages that a query by key returns.");
  f.number("deduplicationKeysMax", &config::deduplication_keys_max, "", 1, 10'000'000'000,
           "Maximum number of deduplication keys within their windows, of up to 32 bytes of memory "
           "each. Sends with further keys are refused (system busy).");
}

void add_delays(field_builder<config>& f) {
  f.text("messageDelayLevel", &config::message_delay_level,
         "The delays of level 1, 2 and so on: times such as 5s, 10m, 2h or 1d, separated by "
         "spaces. All replicas of a broker name need the same list.");
}

void add_timers(field_builder<config>& f) {
  f.number("timerMaxDelaySec", &config::timer_max_delay, "s", 0, 365 * 86'400,
           "How far ahead the delivery time of a message may be. It may be longer than "
           "fileReservedTime.");
}

void add_retention(field_builder<config>& f) {
  f.number("fileReservedTime", &config::file_reserved_time, "h", -1, 876'000,
           "Messages expire after this time, also unread ones. Pending timers, retries, "
           "transactions and pops stay. -1: unread messages stay, and consumed ones expire 72 "
           "hours after they were stored.");
  f.number("deadLetterReservedTime", &config::dead_letter_reserved_time, "h", -1, 876'000,
           "Dead letters are kept this long, or for fileReservedTime if that is longer. -1: 30 "
           "days; if the broker has no retention, also until they are resent or consumed.");
  f.number("backupAgeMax", &config::backup_age_max, "h", 0, 876'000,
           "Once this store has been backed up, a last backup older than this is reported as "
           "overdue. 0 turns this off.");
  constexpr std::int64_t time_max = std::int64_t{1} << 50;
  f.number(
    "restoredAt", &config::restored_at_ms, "ms", 0, time_max,
    "Set by cafmq backup restore: the Unix time of the restore, from which all retentions count.");
  f.number("restoredFrom", &config::restored_from_ms, "ms", 0, time_max,
           "Set by cafmq backup restore: the Unix time of the backup. What had expired by then "
           "stays expired.");
  f.text(
    "deleteWhen", &config::delete_when,
    "The hours of the day at which expired files are deleted, 00 to 23, several joined by ';'.");
  f.number("cleanResourceInterval", &config::clean_resource_interval, "ms", 1, day_ms,
           "How often the broker looks for expired files and checks the disk.");
  f.number("deleteFileBatchMax", &config::delete_file_batch_max, "", 1, 10'000,
           "Maximum number of files deleted at once.");
  f.number("diskMaxUsedSpaceRatio", &config::disk_max_used_space_ratio, "percent", 1, 100,
           "Above this disk use, expired files are deleted at any hour.");
  f.number("diskSpaceCleanForciblyRatio", &config::disk_space_clean_forcibly_ratio, "percent", 1,
           100,
           "Above this disk use, the oldest files are deleted before they expire "
           "(cleanFileForciblyEnable).");
  f.number("diskSpaceWarningLevelRatio", &config::disk_space_warning_level_ratio, "percent", 1, 100,
           "Above this disk use, sends are refused.");
  f.flag("cleanFileForciblyEnable", &config::clean_file_forcibly_enable,
         "When the disk is nearly full, the oldest files are deleted before they expire. When off, "
         "sends are refused instead. A store in memory always deletes its oldest messages.");
  f.flag("checkCRCOnRecover", &config::check_crc_on_recover,
         "Recovery verifies the checksums of each record that it reads.");
  f.number("scanBytesPerSecond", &config::scan_bytes_per_second, "bytes", 0, tib,
           "Rate of the background scan, which verifies records and indexes. 0 turns it off.");
  f.number("scanInterval", &config::scan_interval, "ms", 100, 365 * day_ms,
           "Minimum time between the starts of two background scans.");
}

void add_tier(field_builder<config>& f) {
  f.text("tieredStoreFilePath", &config::tiered_store_file_path,
         "Turns on tiered storage: s3://BUCKET/PREFIX, or a folder that all replicas share. "
         "fileReservedTime is then the time on the local disk.");
  f.number(
    "tieredStoreFileReservedTime", &config::tiered_store_file_reserved_time, "h", -1, 876'000,
    "With a tier, the total retention of topics without their own; at least fileReservedTime. -1: "
    "72 hours, and unread messages stay.");
  f.number("tieredStoreCacheBytes", &config::tiered_store_cache_bytes, "bytes", 1'048'576, tib,
           "Memory for what is read from the tier.");
  f.number("tieredStoreDeleteDelay", &config::tiered_store_delete_delay, "ms", 0, 365 * day_ms,
           "How long an object stays in the tier after its messages have expired or were deleted.");
  f.flag("tieredStoreDeleteInherited", &config::tiered_store_delete_inherited,
         "With cafmq config set, true sets tieredStoreDeleteGrant for this store and all its "
         "predecessors. In a file or a backup it has no effect.");
  f.text("tieredStoreDeleteGrant", &config::tiered_store_delete_grant,
         "LINEAGE:OTHER,...: the store with this lineage may delete the objects of the others, "
         "which must be gone for good. A restored or copied store has another lineage.");
  f.text("tieredStoreGiveUp", &config::tiered_store_give_up,
         "Lost objects of the tier, whose messages consumers then skip: names, or FIRST..LAST for "
         "all objects of these uploads, separated by commas.");
  f.number("tieredStoreUploadInterval", &config::tiered_store_upload_interval, "ms", 0,
           365 * day_ms,
           "A message is uploaded within this time, also if its segment is not full. 0: only full "
           "segments are uploaded.");
}

} // namespace

void add_store_fields(std::vector<config_field>& table) {
  field_builder<config> f{table, "store", [](settings& s) -> config& { return s.broker.store; }};
  add_files(f);
  add_flushing(f);
  add_limits(f);
  add_delays(f);
  add_timers(f);
  add_retention(f);
  add_tier(f);
}

} // namespace cafmq::detail
