#pragma once

#include <string>

#include "messages/admin.hpp"
#include "messages/codec/delayed_records.hpp"

// Only the key of a `recall_message` leaves its process. So a proxy writes topic, due time and key
// into it, joined by the byte that ends a property, which no stored key has. A broker of an earlier
// release finds no such message.

namespace cafmq {

inline constexpr char recall_scope_separator = '\2';

inline recall_message with_scope_in_key(const recall_message& wanted) {
  return {wanted.topic.value + recall_scope_separator + std::to_string(wanted.due)
          + recall_scope_separator + wanted.unique_key};
}

/// A request that has its topic stays as it is: a client has chosen its key.
inline recall_message with_scope_from_key(const recall_message& wanted) {
  const auto& key = wanted.unique_key;
  const auto first = key.find(recall_scope_separator);
  const auto second = key.find(recall_scope_separator, first + 1);
  if (!wanted.topic.value.empty() || second == std::string::npos) return wanted;
  return {key.substr(second + 1),
          {key.substr(0, first)},
          positive_number(key.substr(first + 1, second - first - 1))};
}

} // namespace cafmq
