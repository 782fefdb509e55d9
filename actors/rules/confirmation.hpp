#pragma once

#include <chrono>

#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

/// The `patience` with which a master with controllers confirms a lock or a start position. It does
/// not wait for minInSyncReplicas, but until no replica can be elected without the record.
inline constexpr std::chrono::milliseconds until_safe_from_elections{-1};

/// D27: a confirmation means what SEND_OK means. Error: outcome_unknown, if the receipt says that
/// the record is on too few replicas.
inline caf::error refusal_in(const send_receipt& receipt) {
  if (receipt.status != send_status::flush_slave_timeout
      && receipt.status != send_status::slave_not_available)
    return {};
  return make_error(errc::outcome_unknown,
                    "the master has stored it, but too few replicas have confirmed it, so a "
                    "failover may lose it; repeat it when the slaves are in sync");
}

} // namespace cafmq
