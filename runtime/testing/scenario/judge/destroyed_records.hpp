#pragma once

#include <optional>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

struct evidence;
struct message_fate;

/// Why a group may miss a message of which the audit says that a record was destroyed. If another
/// record of it has survived a failover or the loss of a disk, the message must still be delivered.
std::optional<allowance> reason_to_miss(const audit_entry& destroyed, const story& of);

/// Why a step before `until` may have taken the message from the cluster or, if `group` is given,
/// its retry from that group. These are the only rules for a loss.
std::optional<allowance> reason_to_be_gone(const evidence& seen, const message_fate& message,
                                           std::string_view group = {},
                                           story_time until = story_time::max());

/// Why an operator may have had to send it again; none if nobody has.
std::optional<allowance> reason_to_resend(const evidence& seen, const message_fate& message);

/// Whether an operator has taken this queue from its topic.
bool is_removed_queue(const evidence& seen, std::string_view topic, std::int32_t queue);

/// A restored broker has the timers again that a drain has moved since its backup.
bool restores_moved_timers(const story& of, story_time before);

/// Whether settings, now or before the controllers were joined, let the broker name confirm a
/// message that is not on two disks. Otherwise an election waits for the replica that has it.
bool has_weakened_copies(const story& of, const std::string& broker);

} // namespace cafmq::scenario
