#pragma once

#include <cassert>
#include <optional>

#include "messages/codec/record.hpp"
#include "runtime/storage/stopped_store.hpp"

namespace cafmq::inspection {

/// Reads the records of one queue of a stopped store. A queue that does not exist is empty.
class queue_records {
public:
  queue_records(const stopped_store& store, const local_queue& queue) : log_(store.log()) {
    if (const auto found = store.queues().find(queue); found != store.queues().end()) {
      units_ = &found->second;
      range_ = written_units(*units_);
    }
  }

  queue_offset first() const { return range_.first; }
  queue_offset end() const { return range_.end; }
  /// Pre: `first() <= offset < end()`.
  queue_unit unit(queue_offset offset) const {
    assert(first() <= offset && offset < end());
    return unit_at(*units_, offset);
  }

  /// Likewise. nullopt: it has expired, or is damaged.
  std::optional<record_view> record(queue_offset offset) const {
    const auto checked = check_record(log_.from(unit(offset).position.value));
    return checked.kind == record_kind::valid ? std::optional{checked.record} : std::nullopt;
  }

private:
  const file_run& log_;
  const file_run* units_ = nullptr;
  unit_range range_{{0}, {0}};
};

} // namespace cafmq::inspection
