#pragma once

#include <vector>

#include "actors/rules/selection_index.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// The lag monitor to the cold reader. Response: `scanned_selections`, in the same order.
struct scan_selections {
  std::vector<selection_scan> scans;
};
struct scanned_selections {
  std::vector<selected_offsets> selected;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::scan_selections)
CAFMQ_LOCAL_MESSAGE(cafmq::scanned_selections)
