#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "actors/broker/store/store_contents.hpp"
#include "messages/codec/record.hpp"
#include "messages/delay.hpp"
#include "messages/local_send.hpp"
#include "messages/message.hpp"

namespace cafmq {

/// What a record means to its queue.
struct record_dispatch {
  queue_unit unit;
  bool takes_offset = true; ///< false: it has no place in a queue
  /// The property that asks for a later delivery than at once: a delay or a transaction. Empty:
  /// none does, or the message waits already.
  std::string_view deferred_by;
  /// It names light queues, and nothing has entered it there.
  bool needs_light_queues = false;

  /// Whether a producer may not send this, and why not.
  bool is_refused() const { return !deferred_by.empty() || needs_light_queues; }
  caf::error refusal() const;
};

/// Whether the record has a place in its queue: prepared and rolled back messages have none.
bool takes_offset(const record_view& record);

/// Whether the record's keys are entered into the key index. Without messageIndexEnable these are
/// only the outcomes of transactions and delays, which a new master must find so that it neither
/// repeats nor contradicts them, and the redeliveries of operators.
bool has_indexed_keys(const store_config& config, const record_view& record);

/// The rule by which a record of the log enters queue and index, wherever it comes from: a
/// producer, this broker, a recovery or another copy of the log (RocketMQ:
/// CommitLogDispatcherBuildConsumeQueue, IndexService.buildIndex).
///
/// Rolled back messages have no keys. The unit's tags code is the hash of the tag, in the delay
/// topic the time when the message is due. Adds the record's keys to `keys` unless it is null.
/// `key_seed`: of the record's topic.
record_dispatch dispatch(const record_view& record, const delay_levels& delays,
                         std::int32_t key_seed, std::vector<index_key>* keys);

/// A queue that has new messages.
struct advanced_queue {
  local_queue queue;
  queue_offset max;
};

/// The messages of the open burst on their way into queues and index: they have their offsets, and
/// nobody can read them yet.
class burst_dispatch {
public:
  explicit burst_dispatch(store_contents& contents) : contents_(contents) {}

  bool empty() const { return runs_.empty(); }
  /// The valid drafts of a batch as they are stored, with their offsets in light queues. Error:
  /// message_illegal.
  caf::expected<byte_block> number(const local_send& batch);
  /// What is added next belongs to `queue`.
  void begin(std::shared_ptr<stored_queue> queue);
  /// Pre: `begin`; the record is stamped.
  record_dispatch add(const record_view& record);
  /// Takes back what was added since the last `begin`, and its offsets.
  void drop_last();
  void drop_all();
  /// Whether consumers see what is entered.
  enum class view : std::uint8_t { shown, hidden };
  /// Enters everything and adds the queues that grew to `advanced`, in the order in which the burst
  /// reached them. Error: io_error of a queue or the index; everything is entered in memory, and
  /// written later.
  caf::expected<void> enter(wall_time_ms now, view shown, std::vector<advanced_queue>& advanced);

private:
  /// Neighbouring messages of one queue.
  struct queue_run {
    std::shared_ptr<stored_queue> queue;
    queue_offset former_next; ///< of the queue
    queue_offset first;
    std::size_t first_unit = 0; ///< in units_
    std::size_t first_key = 0;  ///< in keys_
  };

  void clear();

  store_contents& contents_;
  std::vector<queue_run> runs_;
  std::vector<queue_unit> units_;
  std::vector<index_key> keys_;
};

} // namespace cafmq
