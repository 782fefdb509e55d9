#pragma once

#include <optional>

// The header of libraft is C without `extern "C"`. The static assertions of version 0.22 define
// types inside sizeof, which C++ forbids. What the header includes comes first, with the keyword.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#ifdef __clang__
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wkeyword-macro"
#endif
#define static_assert(...)
extern "C" {
#include <raft.h>
}
#undef static_assert
#ifdef __clang__
#pragma clang diagnostic pop
#endif

#include "actors/controller/raft/raft_codec.hpp"

namespace cafmq {

// Version 0.15 has no version macro. 0.22.0 frees a refused batch twice, but only just before it
// aborts; `raft_door` passes no such batch.
#if defined(RAFT_VERSION_NUMBER) && RAFT_VERSION_NUMBER < 2200
#error "CafMQ needs libraft 0.15, or 0.22.0 or newer"
#endif

#ifdef RAFT_VERSION_NUMBER
// The names that the message types have in 0.15.
constexpr auto RAFT_IO_APPEND_ENTRIES = RAFT_APPEND_ENTRIES;
constexpr auto RAFT_IO_APPEND_ENTRIES_RESULT = RAFT_APPEND_ENTRIES_RESULT;
constexpr auto RAFT_IO_REQUEST_VOTE = RAFT_REQUEST_VOTE;
constexpr auto RAFT_IO_REQUEST_VOTE_RESULT = RAFT_REQUEST_VOTE_RESULT;
constexpr auto RAFT_IO_INSTALL_SNAPSHOT = RAFT_INSTALL_SNAPSHOT;
constexpr auto RAFT_IO_TIMEOUT_NOW = RAFT_TIMEOUT_NOW;
#endif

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
