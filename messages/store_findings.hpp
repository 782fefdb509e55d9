#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/wire.hpp"

namespace cafmq {

/// A problem of a store that needs an operator. `store_status` has only the sentences on the wire.
struct store_finding {
  enum class type : std::uint8_t {
    damage, ///< also a problem of unknown type
    tier,
    messages_stalled,
    messages_dropped,
    backup_overdue,
    disagreement,
    repaired, ///< not among the problems of `store_status`, because nothing is wrong now
  };
  type kind = type::damage;
  std::string sentence;
};
CAFMQ_WIRE(store_finding)

/// Asked by tools. Response: `store_findings`.
struct get_store_findings {};
CAFMQ_WIRE(get_store_findings)

struct store_findings {
  std::vector<store_finding> findings;
};
CAFMQ_WIRE(store_findings)

} // namespace cafmq
