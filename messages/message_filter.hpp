#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// What a pull may return, decided at the broker.
struct message_filter {
  /// Java hashes of the wanted tags, sorted; empty: everything. The client compares the tags
  /// themselves.
  std::vector<std::int32_t> codes;
  std::string properties{}; ///< an SQL92 condition on the properties; empty: none

  bool accepts(std::int64_t tags_code) const;
  bool operator==(const message_filter&) const = default;
};
CAFMQ_WIRE(message_filter)

} // namespace cafmq
