#pragma once

#include <optional>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Why a group may miss a message of which the audit says that a record was destroyed. If another
/// record of it has survived a failover or the loss of a disk, the message must still be delivered.
std::optional<allowance> reason_to_miss(const audit_entry& destroyed, const story& of);

/// A restored broker has the timers again that a drain has moved since its backup.
bool restores_moved_timers(const story& of, story_time before);

} // namespace cafmq::scenario
