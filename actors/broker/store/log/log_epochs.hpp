#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "messages/log_extent.hpp"

namespace cafmq {

/// The lives of a log. Each start that was not clean begins a new epoch where the log ended then:
/// from there on it may hold other messages than before. Two copies of a log are equal up to the
/// end of the last epoch that both have.
///
/// Kept in the file epochFileCheckpoint in RocketMQ's format (EpochFileCache.java, CheckpointFile
/// .java). The writer begins epochs, any thread reads.
class log_epochs {
public:
  explicit log_epochs(store_directory& directory) : directory_(directory) {}

  /// Nothing where there is no file. Errors: io_error, store_corrupt.
  caf::expected<void> load();

  /// Numbers and starts grow.
  std::vector<log_epoch> all() const;
  /// The epoch in which the log is written now; 0 before the first.
  std::int64_t newest() const;
  /// Where the log may differ from what it was in epoch `number`; nullopt: nowhere.
  std::optional<log_position> rewritten_from(std::int64_t number) const;

  /// The log is `begin`..`end` and goes on in a new epoch; on the disk when it returns. `number`:
  /// of the epoch, when that is above all others; else the next one. Error: io_error; nothing has
  /// changed then.
  caf::expected<void> begin_next(log_position begin, log_position end, std::int64_t number = 0);
  /// This log is a copy of one with these epochs. Pre: `are_ordered`. Error: as above.
  caf::expected<void> adopt(std::vector<log_epoch> epochs);

private:
  caf::expected<void> replace(std::vector<log_epoch> changed);

  store_directory& directory_;
  mutable std::mutex mutex_;
  std::vector<log_epoch> epochs_;
};

/// Whether numbers and starts are not negative, and grow. Only such a list can be read back.
bool are_ordered(const std::vector<log_epoch>& epochs);
/// The text of the file: the number of epochs, the CRC of the lines that follow, and a line
/// `number-start` for each.
std::string write_epochs(const std::vector<log_epoch>& epochs);
/// nullopt when the text is damaged.
std::optional<std::vector<log_epoch>> read_epochs(std::string_view text);

} // namespace cafmq
