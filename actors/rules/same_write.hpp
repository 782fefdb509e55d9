#pragma once

#include "messages/codec/record.hpp"

namespace cafmq {

/// A unique key alone is not enough: applications, retries and resends reuse it. Other properties
/// may differ, since a broker adds the time of delivery.
bool is_same_write(const record_view& stored, const record_view& sent);

} // namespace cafmq
