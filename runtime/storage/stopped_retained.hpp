#pragma once

#include <functional>

#include "messages/codec/record.hpp"
#include "messages/message.hpp"
#include "runtime/storage/findings.hpp"
#include "runtime/storage/stopped_store.hpp"

namespace cafmq::inspection {

/// A record of a retained file that fails its checksum.
struct corrupt_retained {
  std::string path; ///< in the store
  std::int64_t file_offset = 0;
  std::span<const std::uint8_t> bytes;
  log_position position;
  local_queue queue;
  queue_offset offset;
  wall_time_ms store_time = 0; ///< of the record before it
};

/// Visits, in log order, the intact records that outlived their segments, except those of deleted
/// topics. Missing or damaged files and corrupt records are faults.
void read_retained(const stopped_store& store, findings& found,
                   const std::function<void(const record_view&)>& visit,
                   const std::function<void(const corrupt_retained&)>& visit_corrupt = {});

} // namespace cafmq::inspection
