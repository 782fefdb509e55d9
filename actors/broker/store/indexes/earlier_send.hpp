#pragma once

#include <caf/error.hpp>
#include <cstddef>
#include <optional>
#include <vector>

#include "actors/broker/store/store_contents.hpp"
#include "messages/local_send.hpp"
#include "messages/send_receipt.hpp"

// Which messages of a batch are stored already (decision 0050). For the writer's thread.

namespace cafmq {

/// The bits of `repeat_mark` for the records of a batch; nullopt: they keep those of their drafts.
std::optional<std::int32_t> repeat_mark_for(const local_send& batch);

/// What the log has of a batch.
struct earlier_send {
  struct message {
    /// With `repeat_kind::none`, the message is new. Else this is the receipt of its first copy.
    stored_message first{};
    /// Its first copy is the message of the same batch with this number, which has no place yet.
    std::optional<std::size_t> twin{};
    /// A half message with a key that is held. It is stored all the same, because its sender will
    /// decide it, and a commit then finds the key.
    bool is_stored_again = false;
    /// The batch `only_finds`. It stores only half messages whose keys are here, because their
    /// commits would not find those on another broker. `first` can have a problem.
    bool is_searched = false;

    /// Or it cannot be decided.
    bool is_found() const {
      return first.repeat != repeat_kind::none || first.problem != 0 || is_stored_again;
    }
    bool is_to_be_stored() const {
      return is_stored_again || (first.repeat == repeat_kind::none && !is_searched);
    }
  };

  std::vector<message> messages; ///< one for each draft; empty: all are new
  log_position end;              ///< behind the last first copy
  /// The batch must be refused, because a key has another body or cannot be decided yet.
  caf::error conflict{};
  bool may_conflict_end = false; ///< it is with an open transaction
};

/// False: all messages are new. It reads no record, so a burst may be open.
bool may_have_earlier_send(const store_contents& contents, const local_send& batch,
                           wall_time_ms now);

/// A message is a retry if its id and content are those of a stored one, and so is its born time
/// or its `sender_code`. `repeat_index` finds that for `retry_window`. For a batch that is marked
/// as repeated, or is that old, the key index finds it for an hour; without that index, the last
/// few thousand messages of the queue are read. Pre: all that is stored is published.
earlier_send find_earlier_send(const store_contents& contents, const local_send& batch,
                               wall_time_ms now);

} // namespace cafmq
