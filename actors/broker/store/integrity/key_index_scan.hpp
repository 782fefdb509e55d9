#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// How far a pass has come.
struct scan_position {
  log_position log{};
  std::int32_t slots = 0; ///< compared ones of the index file that has the records before `log`
};

/// Follows a scan of the log through the key index, whose entries are in the same order. It
/// recomputes the hash chains and rewrites the links that differ, and adds the keys that the files
/// lack. Then it renews the checksums of what was corrupt. For any one thread. It ends early if the
/// index is truncated or cannot be read.
///
/// Functions with a `budget` subtract the bytes that they read. If they return false, it has run
/// out, and the same call must follow.
class key_index_scan {
public:
  /// It skips the files whose records all lie before `from`.
  explicit key_index_scan(key_index& index, scan_position from = {});

  /// `keys`: of the next record, which begins at `position`.
  bool compare(log_position position, std::span<const index_key> keys, std::int64_t& budget);
  /// After the last record.
  bool finish(std::int64_t& budget);
  std::int32_t compared_slots() const { return compared_slots_; }
  /// How many entries it has repaired since the last call.
  std::int64_t take_repairs() { return std::exchange(repairs_, 0); }

  /// Whether the header of each file agrees with its entries and their records. For the writer.
  static bool has_sound_headers(const store_contents& contents);

private:
  using entry = index_chain::entry;

  /// Afterwards `ahead_` is empty only at the end of the written entries.
  bool read_ahead(std::int64_t& budget);
  bool open_next_file();
  /// The caller locks the index. Null: the file has expired, or the scan has ended.
  index_file* current_file();
  bool is_misplaced() const;
  entry take_entry();
  void verify_block(std::size_t block);
  bool compare_slots(std::int64_t& budget);
  void repair_slot(std::int32_t slot, std::int32_t stored);
  void write_field(std::int32_t number, std::int64_t field, std::int32_t value);
  /// Notes the corrupt blocks of the current file, and computes the checksums that it lacks.
  void verify_blocks(std::int32_t last_entry);
  void renew_checksums();
  void count_repair(bool has_succeeded);
  void add_missing(const index_key& key);

  key_index& index_;
  log_position from_;
  std::int64_t truncations_ = 0;
  bool has_ended_ = false;
  bool has_unwritten_ = false; ///< entries follow that are only in memory
  std::int64_t repairs_ = 0;
  bool has_failed_repairs_ = false;
  /// Of each file that it has opened: the blocks that are corrupt or rewritten.
  std::map<std::string, std::set<std::size_t>> changed_blocks_;

  // Of the current file.
  std::string name_;
  store_file_ptr file_;
  wall_time_ms begin_time_ = 0;
  std::int64_t end_position_ = 0;
  std::int32_t next_ = 1; ///< the number of the first entry of `ahead_`
  std::deque<entry> ahead_;
  std::vector<std::int32_t> slots_; ///< as the entries before `next_` make them
  std::int32_t compared_slots_ = 0;
  std::size_t verified_blocks_ = 0;
};

} // namespace cafmq
