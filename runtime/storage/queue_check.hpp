#pragma once

#include <vector>

#include "actors/broker/store/log/log_gaps.hpp"
#include "messages/codec/record.hpp"
#include "runtime/storage/findings.hpp"
#include "runtime/storage/stopped_store.hpp"

namespace cafmq::inspection {

/// Checks each unit of each consume queue against the record that it points to. It follows the
/// check of the log, whose end it takes from the summary. `lost`: its records that stand for lost
/// messages.
void check_queues(const stopped_store& store, const std::vector<log_gap>& lost, findings& found,
                  store_summary& summary);

} // namespace cafmq::inspection
