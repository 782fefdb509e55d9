#pragma once

#include <optional>

#include "actors/broker/store/store_contents.hpp"
#include "messages/local_send.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

/// What an earlier attempt has stored of a batch.
struct earlier_send {
  send_receipt receipt;         ///< of the whole batch
  std::size_t stored_bytes = 0; ///< of its drafts; fewer than all: the log ends behind them,
                                ///< because a crash tore the batch
  log_position end{};           ///< behind the stored records, which differ in size from drafts
};

/// nullopt when nothing was stored, or others came behind a torn batch, so that it cannot be
/// completed. Messages are the same when unique key, born time and content are. Looks an hour back
/// in the key index; without one at the last few thousand messages of the queue. For the writer's
/// thread, which has published what it stored.
std::optional<earlier_send> find_earlier_send(const store_contents& contents,
                                              const local_send& batch);

/// What is left of a batch behind its first `stored_bytes`.
local_send rest_of(const local_send& batch, std::size_t stored_bytes);

} // namespace cafmq
