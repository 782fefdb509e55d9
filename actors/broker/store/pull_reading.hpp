#pragma once

#include "actors/broker/store/store_contents.hpp"
#include "messages/consuming.hpp"
#include "messages/local_reads.hpp"

namespace cafmq {

class property_filter;
class tier_access;

/// The refusal to pass over messages that the tier may have, but does not list yet.
caf::error catalog_incomplete();

/// Fills in the records, the status and the next offset of a response, from the log, the retained
/// files or the tier. Pre: `reply` has the bounds, and the offset lies within them. Errors:
/// io_error, service_not_available.
caf::expected<void> read_pull(const store_contents& contents, const stored_queue& queue,
                              const local_pull& request, const property_filter* condition,
                              tier_access* tier, pulled_messages& reply);

} // namespace cafmq
