#pragma once

#include "messages/codec/record.hpp"

namespace cafmq {

/// A unique key alone is not enough: applications, retries and resends reuse it. Other properties
/// may differ, since a broker adds the time of delivery.
bool is_same_write(const record_view& stored, const record_view& sent);

/// Likewise for a gRPC SDK, which gives each attempt a new born time, but each send a new id.
/// Different processes can make the same id, so all that the application has set must be equal.
bool is_same_sdk_send(const record_view& stored, const record_view& sent);

} // namespace cafmq
