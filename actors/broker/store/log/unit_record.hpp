#pragma once

#include "actors/broker/store/log/log_gaps.hpp"
#include "messages/codec/record.hpp"

namespace cafmq {

/// As for the bytes of a record, for a reader that has checked them and needs the fields, too.
bool is_record_of(const queue_unit& unit, const local_queue& queue, queue_offset offset,
                  const checked_record& checked);

} // namespace cafmq
