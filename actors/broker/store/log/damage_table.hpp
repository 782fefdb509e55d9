#pragma once

#include <atomic>
#include <caf/expected.hpp>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "actors/broker/store/log/log_gaps.hpp"
#include "actors/broker/store/store_directory.hpp"

namespace cafmq {

/// The damaged places of a log that are known: found by a start, or when a message was read. Any
/// thread may add and ask. The file `damage` in the store keeps them for the next start, which
/// reads only the end of the log; a line each: `begin end`, positions in the log.
class damage_table {
public:
  explicit damage_table(store_directory& directory) : directory_(directory) {}

  /// Error: io_error. Lines that cannot be read are passed over: the damage is found again.
  caf::expected<void> load();

  /// Whether a known gap covers `position`. Costs nothing in a log without damage.
  bool covers(log_position position) const;
  bool any() const { return any_; }
  /// Joins it with those that it overlaps.
  void add(log_gap gap);
  std::vector<log_gap> all() const;
  /// Those that were added since the last call, for the log.
  std::vector<log_gap> take_news();

  // -- for the writer ----------------------------------------------------------------------------
  /// Forgets what does not lie within `begin`..`end`: the log has nothing else, or it is looked at
  /// again.
  void confine(log_position begin, log_position end);
  /// The bytes are sound again.
  void remove(const log_gap& mended);
  /// Writes the file when something has changed. Error: io_error; the next call tries again.
  caf::expected<void> save();

private:
  store_directory& directory_;
  mutable std::mutex mutex_;
  std::map<log_position, log_position> ends_; // by their begins
  std::vector<log_gap> news_;
  bool changed_ = false;
  std::atomic<bool> any_ = false;
};

/// A sentence for each of the first gaps, and one for the rest: where it is and what to do.
std::vector<std::string> describe_damage(const std::vector<log_gap>& gaps,
                                         std::int64_t segment_bytes, const std::string& directory);

} // namespace cafmq
