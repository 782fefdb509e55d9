#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "runtime/testing/scenario/story.hpp"

// Senders with `sends_per_key`. The sends of one key have the same body, so a property names each.

namespace cafmq::scenario {

/// Its value is the name of the send: `shop 17`.
inline constexpr std::string_view sent_as_property = "sentAs";

/// The number of the key that a send has. Without keys, that of the send.
constexpr std::int64_t key_number_of(const sender_role& role, std::int64_t number) {
  if (role.sends_per_key == 0) return number;
  const std::int64_t round = role.keys_per_round;
  return number / (round * role.sends_per_key) * round + number % round;
}

/// The name with which the keys and bodies of a sender begin.
inline const std::string& outbox_of(const std::string& sender, const sender_role& role) {
  return role.outbox.empty() ? sender : role.outbox;
}

/// Empty: the sender has no such keys.
inline std::string deduplication_key_of(const std::string& sender, const sender_role& role,
                                        std::int64_t number) {
  if (role.sends_per_key == 0) return {};
  return outbox_of(sender, role) + "/" + std::to_string(key_number_of(role, number));
}

/// 0: the topic does not deduplicate.
inline std::chrono::milliseconds window_of(const story& of, std::string_view topic) {
  for (const auto& one : of.topics)
    if (one.name == topic) return one.deduplicates;
  return {};
}

/// Whether a broker must drop some of its sends.
inline bool repeats_keys(const story& of, const client_role& client) {
  const auto* role = std::get_if<sender_role>(&client.does);
  return role != nullptr && role->sends_per_key > 0 && window_of(of, role->topic).count() > 0;
}

} // namespace cafmq::scenario
