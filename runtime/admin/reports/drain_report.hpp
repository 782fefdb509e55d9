#pragma once

#include <string>

#include "messages/admin/drain_status.hpp"
#include "messages/operations.hpp"

namespace cafmq {

/// Whether the broker can be stopped for good.
inline bool is_drained(const drain_status& status) {
  return status.is_settled && status.unread.empty();
}

/// What a drain waits for, in one line.
std::string drain_text(const drain_status& status);

/// `preparing`, `withdrawing`, `closed`, or `none`.
const char* name_of(drain_phase phase);

} // namespace cafmq
