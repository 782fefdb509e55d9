#pragma once

#include <chrono>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/broker/store/queue_reading.hpp"

// Which records hold a deduplication key. For the writer's thread, which has published all that it
// has stored.

namespace cafmq {

/// nullopt: the record there cannot stand for a message that is sent again, because it is expired,
/// corrupt, or of a topic that was deleted since.
std::optional<stored_record> read_first_copy(const store_contents& contents, log_position position);

struct key_query {
  std::string_view topic;
  std::string_view key;
  std::chrono::seconds window; ///< the topic's present one
  wall_time_ms now = 0;
};

/// Messages, timers that are not recalled, and moved keys. Newest first.
std::vector<stored_record> find_key_holders(const store_contents& contents, const key_query& query);

/// The half messages with the key whose end the log does not have.
std::vector<stored_record> find_open_halves(const store_contents& contents, const key_query& query);

/// The hash in `repeat_index` of the referrals for the key of `sent`.
std::uint64_t referral_hash_of(const record_view& sent);

/// The brokers that they name, sorted.
std::vector<broker_name> find_referrals(const store_contents& contents, const record_view& sent,
                                        wall_time_ms now);

} // namespace cafmq
