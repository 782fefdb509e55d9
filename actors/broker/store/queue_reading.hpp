#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

// Reading that continues from the retained records into the log. Any thread may do it.

/// The bytes at a log position, and the object that keeps them valid.
struct stored_bytes {
  std::span<const std::uint8_t> bytes; ///< empty: expired
  std::shared_ptr<const void> owner;
};
stored_bytes read_bytes(const store_contents& contents, log_position position);

struct stored_record {
  record_view record;
  std::shared_ptr<const void> owner;
};
/// nullopt: it is expired or damaged. The body is not checked.
std::optional<stored_record> read_record(const store_contents& contents, log_position position);
std::optional<stored_record> read_record(const store_contents& contents, const local_queue& queue,
                                         queue_offset offset);

/// L17: whether the broker has stored `record`, which was parsed at its own position. A message
/// body can look like a record, so only the entry of its queue proves it. Error: io_error.
caf::expected<bool> is_indexed(const store_contents& contents, const record_view& record);

/// The position and the checked body of a record. A corrupt one is entered into the damage table.
std::optional<std::pair<log_position, std::string>>
read_body(const store_contents& contents, const local_queue& queue, queue_offset offset);

/// When the first readable message from `from` on was stored; 0: there is none.
wall_time_ms first_store_time(const store_contents& contents, const local_queue& queue,
                              queue_offset from);

/// Calls `visit` for each unit from `from` on that has not expired, until it returns false. Error:
/// io_error.
caf::expected<void>
for_each_unit(const store_contents& contents, const local_queue& queue, queue_offset from,
              const std::function<bool(queue_offset, const queue_unit&)>& visit);

} // namespace cafmq
