#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// 96 bits of SHA-256. Producers choose the keys, so two must not collide even on purpose.
using key_digest = std::array<std::uint32_t, 3>;
key_digest digest_of_key(std::string_view key, std::int64_t salt);

/// The newest offset of each key, as a hash table. Its shards grow one at a time, so it
/// never needs a second copy of itself.
class key_table {
public:
  /// Pre: the offsets of a key grow. `is_expired_tombstone` counts only for a key with no other
  /// record.
  void put(const key_digest& key, queue_offset offset, bool is_expired_tombstone);
  /// Empties the table, and visits the offsets to keep, in any order.
  void drain(const std::function<void(queue_offset)>& visit);

private:
  struct slot {
    key_digest key{};
    std::array<std::uint32_t, 2> value{}; ///< 0: free; -1: nothing to keep; else the offset plus 1
  };
  struct shard {
    std::vector<slot> slots;
    std::size_t used = 0;

    slot& place_of(const key_digest& key);
    void grow();
  };
  std::array<shard, 64> shards_;
};

} // namespace cafmq
