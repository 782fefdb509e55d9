#pragma once

#include <optional>

// The header of libraft is C without `extern "C"`.
extern "C" {
#include <raft.h>
}

#include "actors/controller/raft/raft_codec.hpp"

namespace cafmq {

// Between libraft's structures and ours. What the library gets is allocated as it wants it, and is
// its own from then on.

/// The controllers 1..`count`, all with a vote. Their addresses are not in the log.
raft_configuration configuration_of(std::uint64_t count);
/// The first record of every log: who the controllers are.
raft_record first_record(std::uint64_t count);

raft_entry* entries_of(const std::vector<raft_record>& records);
std::vector<raft_record> records_of(const raft_entry* entries, std::size_t count);
raft_snapshot* snapshot_of(const raft_image& image);
raft_image image_of(const raft_snapshot& snapshot);

/// nullopt: no letter has this type.
std::optional<raft_letter> letter_of(const raft_message& message);
/// Without the sender. Type 0 for letters that are not the library's.
raft_message message_of(const raft_letter& letter);

} // namespace cafmq
