#pragma once

// Paths of a store's text files that have a checksum, and are corrected before they are loaded.

namespace cafmq {

inline constexpr const char* epochs_path = "epochFileCheckpoint";
inline constexpr const char* deletions_path = "config/deletedTopics.json";
inline constexpr const char* damage_path = "damage";
inline constexpr const char* repaired_keys_path = "repairedKeys";

} // namespace cafmq
