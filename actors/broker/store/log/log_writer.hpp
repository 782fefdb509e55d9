#pragma once

#include <caf/expected.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "actors/broker/store/log/segmented_log.hpp"

namespace cafmq {

/// The end of the log, where records are appended. They gather in memory and go to the file with
/// one write, so that many small messages cost little more than a large one.
class log_writer {
public:
  explicit log_writer(segmented_log& log) : log_(log) {}

  /// Everything goes on at `end`; what was appended behind it is forgotten.
  void start_at(log_position end);
  /// Behind the last record.
  log_position end() const { return end_; }
  /// Behind the last record that is in the log's files.
  log_position written() const { return written_; }

  /// Goes on to a new segment when the rest of this one cannot take `bytes` and a blank behind
  /// them. Error: io_error.
  caf::expected<void> make_room(std::int64_t bytes);
  /// Whether `bytes` and a blank behind them fit without a new segment.
  bool has_room(std::int64_t bytes) const;
  /// Leaves the rest of the segment unused. Error: io_error.
  caf::expected<void> close_segment();
  /// Appends whole records and returns where they stand, to be stamped; valid until the next call.
  /// Pre: there is room.
  std::span<std::uint8_t> append(std::span<const std::uint8_t> records);
  /// The same without a copy, for records that need no stamp. They must stay where they are until
  /// the next `write_out`.
  void append_borrowed(std::span<const std::uint8_t> records);
  /// Takes the last `bytes` back. Pre: they were appended by the last call.
  void drop_last(std::size_t bytes);
  /// Whether so much has gathered that it should be written.
  bool is_full() const;
  /// Error: io_error; some of the bytes may be in the file.
  caf::expected<void> write_out();

private:
  void copy_borrowed();

  segmented_log& log_;
  log_position end_;
  log_position written_;
  std::vector<std::uint8_t> gathered_;     // from written_ to end_
  std::span<const std::uint8_t> borrowed_; // in its place
};

} // namespace cafmq
