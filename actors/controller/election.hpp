#pragma once

#include <cstdint>
#include <string>

#include "actors/controller/election_facts.hpp"

namespace cafmq::election {

/// What is known of a new master, and so which replicas stay in sync.
enum class basis : std::uint8_t {
  complete, ///< it has every acknowledged record, so the replica set stays in force
  longest,  ///< no replica within reach has more
  alone,    ///< it replaces the history of the others, which leave the replica set
};

struct outcome {
  const replica* elected = nullptr; ///< null: the master stays, or the election waits
  basis because = basis::longest;
  /// D24: it rests on a replica that has restarted, whose store may be an old copy, while another
  /// one that may have more is away.
  bool is_doubtful = false;
  bool needs_votes = false; ///< the replicas must be fenced
  std::string problem{};    ///< why it waits, if an operator should know
};

/// D24, D30, D31: who becomes the master of a broker name now, or why nobody does.
outcome decide(const facts& of);

} // namespace cafmq::election
