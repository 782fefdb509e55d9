#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

/// Enters the records that recovery reads from the log, in log order, into queues and key index. To
/// enter one again is harmless.
class redispatch {
public:
  /// What it means when a record stands behind the end of its queue, with offsets missing between.
  enum class gap {
    loses_units, ///< the queue's files were lost in part: all queues have to be made anew
    is_damage,   ///< reading began with the first record there is, so that nothing can be missing:
                 ///< the offset is wrong, which no CRC would tell
  };
  enum class outcome : std::uint8_t {
    entered,           ///< or there is nothing to enter
    units_are_missing, ///< by `gap::loses_units`
    is_not_believable, ///< the offset is not the next one of its queue
  };

  redispatch(store_contents& contents, gap meaning, wall_time_ms now)
      : contents_(contents), gap_(meaning), now_(now) {}

  /// By the rule of `dispatch`; messages of a deleted topic have no place in queue and index.
  caf::expected<outcome> enter(const record_view& record);
  /// The queue of the record begins again with it: its topic was deleted and made again by a broker
  /// that does not remember deletions. Error: io_error.
  caf::expected<void> begin_again(const record_view& record);
  /// The messages of `queue` up to `end` were in damaged bytes: their units point there.
  static void enter_lost(stored_queue& queue, queue_offset end, const log_gap& where);
  /// A master that could not read the last messages of a queue gives their offsets to others. Lets
  /// the queue end at `next`, and returns true, if all its messages from there on are damaged here
  /// too. Error: io_error.
  static caf::expected<bool> drop_lost(const store_contents& contents, stored_queue& queue,
                                       queue_offset next);
  static queue_unit lost_unit(const log_gap& where);

private:
  outcome enter_queue(const record_view& record, const queue_unit& unit);
  static void append(stored_queue& queue, queue_offset offset, const queue_unit& unit);

  store_contents& contents_;
  const gap gap_;
  const wall_time_ms now_;
  std::vector<index_key> keys_;        // of one record
  std::shared_ptr<stored_queue> last_; // most often the next record is of the same queue
};

} // namespace cafmq
