#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

struct reported_group;

/// To a broker in the same process. Response: `lag_snapshot`.
struct get_lag_snapshot {
  bool fresh = false; ///< as in `get_group_summary`
  /// A group that takes longer has its previous result as an estimate, or is unknown.
  std::chrono::milliseconds patience{2'000};
  /// How often that time begins again while groups are getting their first results.
  std::int64_t extensions = 0;
};

struct lag_snapshot {
  std::vector<std::shared_ptr<const reported_group>> groups; ///< sorted by name, producers first
  std::chrono::milliseconds age{0}; ///< of the oldest previous result in it
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_lag_snapshot)
CAFMQ_LOCAL_MESSAGE(cafmq::lag_snapshot)
