#pragma once

#include <chrono>

#include "messages/errors.hpp"
#include "messages/local_send.hpp"

namespace cafmq {

/// Error: system_busy, if the sender has stopped waiting. `timeout` counts from the broker's
/// receipt of a batch without a deadline of its own; 0: there is none.
inline caf::error check_deadline(const local_send& batch, std::chrono::steady_clock::time_point now,
                                 std::chrono::milliseconds timeout = {}) {
  constexpr std::chrono::steady_clock::time_point unset;
  const bool is_late = batch.deadline != unset ? now > batch.deadline
                                               : timeout.count() > 0 && batch.taken != unset
                                                   && now > batch.taken + timeout;
  // D12: an error would say of a repeated batch that it is not stored.
  if (!is_late || batch.repeated || batch.was_accepted) return {};
  return make_error(errc::system_busy,
                    "the send waited at the broker beyond its timeout; nothing was stored");
}

} // namespace cafmq
